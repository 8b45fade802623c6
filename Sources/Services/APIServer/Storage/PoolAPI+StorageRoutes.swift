import APIDocuments

extension PoolAPI {
    static let storageRoutes = repositoryRoutes + volumeRoutes + templateRoutes + RepositoryFilesDesk.routes

    private static let repositoryRoutes = [
        Route("GET", "/v1/repositories", "listRepositories", query: list + ["at"]) { service, request throws(APIRefusal) in
            try await service.listRepositories(request)
        },
        Route("POST", "/v1/repositories", "createRepository") { service, request throws(APIRefusal) in
            try await service.createRepository(request)
        },
        Route("GET", "/v1/repositories/{name}", "showRepository", query: read) { service, request throws(APIRefusal) in
            try await service.showRepository(request)
        },
        Route("PATCH", "/v1/repositories/{name}", "changeRepository") { service, request throws(APIRefusal) in
            try await service.changeRepository(request)
        },
        Route("DELETE", "/v1/repositories/{name}", "removeRepository") { service, request throws(APIRefusal) in
            try await service.removeRepository(request)
        },
        Route("GET", "/v1/repositories/{name}/files", "listFiles", query: list) { service, request throws(APIRefusal) in
            try await RepositoryFilesDesk(api: service).listFiles(request)
        },
        Route("POST", "/v1/repositories/{name}/adopt", "adoptRepository") { service, request throws(APIRefusal) in
            try await AdoptionDesk(api: service).adopt(request)
        },
    ]

    private static let volumeRoutes = [
        Route("GET", "/v1/volumes", "listVolumes", query: list + ["kind", "repository", "vm", "at"]) {
            service, request throws(APIRefusal) in
            try await service.listVolumes(request)
        },
        Route("POST", "/v1/volumes", "createVolume") { service, request throws(APIRefusal) in try await service.createVolume(request) },
        Route("GET", "/v1/volumes/{name}", "showVolume", query: read) { service, request throws(APIRefusal) in
            try await service.showVolume(request)
        },
        Route("PATCH", "/v1/volumes/{name}", "changeVolume") { service, request throws(APIRefusal) in
            try await service.changeVolume(request)
        },
        Route("DELETE", "/v1/volumes/{name}", "deleteVolume") { service, request throws(APIRefusal) in
            try await service.deleteVolume(request)
        },
        Route("GET", "/v1/uploads/{id}", "showUpload") { service, request throws(APIRefusal) in try await service.showUpload(request) },
        Route("PATCH", "/v1/uploads/{id}", "receiveUpload", mediaType: ResumableUpload.mediaType) {
            service, request throws(APIRefusal) in try await service.receiveUpload(request)
        },
    ]

    private static let templateRoutes = [
        Route("GET", "/v1/templates", "listTemplates", query: list + ["at"]) { service, request throws(APIRefusal) in
            try await service.listTemplates(request)
        },
        Route("POST", "/v1/templates", "createTemplate") { service, request throws(APIRefusal) in
            try await service.createTemplate(request)
        },
        Route("GET", "/v1/templates/{name}", "showTemplate", query: read) { service, request throws(APIRefusal) in
            try await service.showTemplate(request)
        },
        Route("PATCH", "/v1/templates/{name}", "changeTemplate") { service, request throws(APIRefusal) in
            try await service.changeTemplate(request)
        },
        Route("DELETE", "/v1/templates/{name}", "deleteTemplate") { service, request throws(APIRefusal) in
            try await service.deleteTemplate(request)
        },
        Route("POST", "/v1/vms/{name}/clone", "cloneMachine") { service, request throws(APIRefusal) in
            try await service.cloneMachine(request)
        },
    ]
}
