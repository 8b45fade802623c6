package import APIDocuments

extension ChangeInterfaceRequest {
    /// The same change without a `noGateway` that turns nothing off. A pool of data format 1 refuses that key.
    package func fitted(to interfaces: [MachineInterfaceDocument]) -> ChangeInterfaceRequest {
        var request: ChangeInterfaceRequest = self
        if noGateway == false, !interfaces.contains(where: { $0.noGateway == true }) { request.noGateway = nil }
        return request
    }
}
