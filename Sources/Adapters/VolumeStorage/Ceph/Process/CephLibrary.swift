import Glibc

/// A failed call to Ceph.
struct CephFault: Error {
    static let tooLarge: CephFault = CephFault(EFBIG, "the answer is too large")

    /// A value of `errno`.
    let code: Int32
    let reason: String

    init(_ code: Int32, _ reason: String) {
        self.code = code
        self.reason = reason
    }

    /// Ceph's functions return a negative value of `errno`.
    ///
    /// - Parameter reasons: for codes whose usual text would mislead.
    static func check(_ result: Int32, _ reasons: [Int32: String] = [:]) throws {
        if result < 0 { throw CephFault(-result, reasons[-result] ?? SystemText.error(-result)) }
    }
}

/// The functions of librados.h and librbd.h, loaded at run time. Ceph 16 and 18 declare them alike.
struct CephLibrary {
    typealias Handle = OpaquePointer?
    typealias Text = UnsafePointer<CChar>?
    typealias NewText = UnsafeMutablePointer<CChar>?
    typealias Out<Value> = UnsafeMutablePointer<Value>
    /// Structures of C. Each of their fields has one word.
    typealias Words = UnsafeMutablePointer<UInt>
    typealias Progress = @convention(c) (UInt64, UInt64, UnsafeMutableRawPointer?) -> Int32
    typealias Visit = @convention(c) (UInt64, Int, Int32, UnsafeMutableRawPointer?) -> Int32

    let createCluster: @convention(c) (Out<Handle>, Text) -> Int32
    let setOption: @convention(c) (Handle, Text, Text) -> Int32
    let connect: @convention(c) (Handle) -> Int32
    let fetchMap: @convention(c) (Handle) -> Int32
    let command: @convention(c) (Handle, UnsafePointer<Text>, Int, Text, Int, Out<NewText>, Out<Int>, Out<NewText>, Out<Int>) -> Int32
    let freeBuffer: @convention(c) (NewText) -> Void
    let openPool: @convention(c) (Handle, Text, Out<Handle>) -> Int32
    let closePool: @convention(c) (Handle) -> Void
    let tryFullPool: @convention(c) (Handle) -> Void

    let read: @convention(c) (Handle, Text, UnsafeMutableRawPointer, Int, UInt64) -> Int32
    let replace: @convention(c) (Handle, Text, UnsafeRawPointer, Int) -> Int32
    let append: @convention(c) (Handle, Text, UnsafeRawPointer, Int) -> Int32
    let delete: @convention(c) (Handle, Text) -> Int32
    let beginWrite: @convention(c) () -> Handle
    let setKeys: @convention(c) (Handle, UnsafePointer<Text>, UnsafePointer<UnsafeRawPointer?>, UnsafePointer<Int>, Int) -> Void
    let removeKeys: @convention(c) (Handle, UnsafePointer<Text>, Int) -> Void
    let performWrite: @convention(c) (Handle, Handle, Text, UnsafeMutableRawPointer?, Int32) -> Int32
    let endWrite: @convention(c) (Handle) -> Void
    let beginRead: @convention(c) () -> Handle
    let readKeys: @convention(c) (Handle, Text, Text, UInt64, Out<Handle>, Out<UInt8>, Out<Int32>) -> Void
    let performRead: @convention(c) (Handle, Handle, Text, Int32) -> Int32
    let endRead: @convention(c) (Handle) -> Void
    let nextKey: @convention(c) (Handle, Out<NewText>, Out<NewText>, Out<Int>) -> Int32
    let endKeys: @convention(c) (Handle) -> Void

    let listImages: @convention(c) (Handle, Words, Out<Int>) -> Int32
    let freeImages: @convention(c) (Words, Int) -> Void
    let openWritable: @convention(c) (Handle, Text, Out<Handle>, Text) -> Int32
    let openReadOnly: @convention(c) (Handle, Text, Out<Handle>, Text) -> Int32
    let openByID: @convention(c) (Handle, Text, Out<Handle>, Text) -> Int32
    let beginOpen: @convention(c) (Handle, Text, Out<Handle>, Text, Handle) -> Int32
    let createCompletion: @convention(c) (UnsafeMutableRawPointer?, UnsafeMutableRawPointer?, Out<Handle>) -> Int32
    let awaitCompletion: @convention(c) (Handle) -> Int32
    let completionResult: @convention(c) (Handle) -> Int
    let freeCompletion: @convention(c) (Handle) -> Void
    let closeImage: @convention(c) (Handle) -> Int32
    let id: @convention(c) (Handle, Out<CChar>, Int) -> Int32
    let size: @convention(c) (Handle, Out<UInt64>) -> Int32
    let parent: @convention(c) (Handle, Words, Words) -> Int32
    let freeParent: @convention(c) (Words) -> Void
    let freeParentSnapshot: @convention(c) (Words) -> Void
    let listWatchers: @convention(c) (Handle, Words, Out<Int>) -> Int32
    let freeWatchers: @convention(c) (Words, Int) -> Void
    let compare: @convention(c) (Handle, Text, UInt64, UInt64, UInt8, UInt8, Visit, UnsafeMutableRawPointer?) -> Int32
    let createOptions: @convention(c) (Out<Handle>) -> Void
    let setImageOption: @convention(c) (Handle, Int32, UInt64) -> Int32
    let freeOptions: @convention(c) (Handle) -> Void
    let createImage: @convention(c) (Handle, Text, UInt64, Handle) -> Int32
    let clone: @convention(c) (Handle, Text, Text, Handle, Text, Handle) -> Int32
    let flatten: @convention(c) (Handle) -> Int32
    let resize: @convention(c) (Handle, UInt64, Bool, Progress, UnsafeMutableRawPointer?) -> Int32
    let rename: @convention(c) (Handle, Text, Text) -> Int32
    let remove: @convention(c) (Handle, Text) -> Int32
    let listSnapshots: @convention(c) (Handle, Words, Out<Int32>) -> Int32
    let freeSnapshots: @convention(c) (Words) -> Void
    let snapshotKind: @convention(c) (Handle, UInt64, Out<Int32>) -> Int32
    let takeSnapshot: @convention(c) (Handle, Text, UInt32, Progress, UnsafeMutableRawPointer?) -> Int32
    let renameSnapshot: @convention(c) (Handle, Text, Text) -> Int32
    let removeSnapshot: @convention(c) (Handle, Text) -> Int32

    init() throws {
        // It loads librados too.
        guard let file: UnsafeMutableRawPointer = dlopen("librbd.so.1", RTLD_LAZY | RTLD_LOCAL) else {
            throw CephFault(ENOPKG, "this server cannot load librbd, which comes with the package ceph-common")
        }
        func find<Function>(_ name: String) throws -> Function {
            guard let symbol: UnsafeMutableRawPointer = dlsym(file, name) else { throw CephFault(ENOSYS, "librbd lacks \(name)") }
            return unsafeBitCast(symbol, to: Function.self)
        }
        createCluster = try find("rados_create")
        setOption = try find("rados_conf_set")
        connect = try find("rados_connect")
        fetchMap = try find("rados_wait_for_latest_osdmap")
        command = try find("rados_mon_command")
        freeBuffer = try find("rados_buffer_free")
        openPool = try find("rados_ioctx_create")
        closePool = try find("rados_ioctx_destroy")
        tryFullPool = try find("rados_set_pool_full_try")
        read = try find("rados_read")
        replace = try find("rados_write_full")
        append = try find("rados_append")
        delete = try find("rados_remove")
        beginWrite = try find("rados_create_write_op")
        setKeys = try find("rados_write_op_omap_set")
        removeKeys = try find("rados_write_op_omap_rm_keys")
        performWrite = try find("rados_write_op_operate")
        endWrite = try find("rados_release_write_op")
        beginRead = try find("rados_create_read_op")
        readKeys = try find("rados_read_op_omap_get_vals2")
        performRead = try find("rados_read_op_operate")
        endRead = try find("rados_release_read_op")
        nextKey = try find("rados_omap_get_next")
        endKeys = try find("rados_omap_get_end")
        listImages = try find("rbd_list2")
        freeImages = try find("rbd_image_spec_list_cleanup")
        openWritable = try find("rbd_open")
        openReadOnly = try find("rbd_open_read_only")
        openByID = try find("rbd_open_by_id_read_only")
        beginOpen = try find("rbd_aio_open_read_only")
        createCompletion = try find("rbd_aio_create_completion")
        awaitCompletion = try find("rbd_aio_wait_for_complete")
        completionResult = try find("rbd_aio_get_return_value")
        freeCompletion = try find("rbd_aio_release")
        closeImage = try find("rbd_close")
        id = try find("rbd_get_id")
        size = try find("rbd_get_size")
        parent = try find("rbd_get_parent")
        freeParent = try find("rbd_linked_image_spec_cleanup")
        freeParentSnapshot = try find("rbd_snap_spec_cleanup")
        listWatchers = try find("rbd_watchers_list")
        freeWatchers = try find("rbd_watchers_list_cleanup")
        compare = try find("rbd_diff_iterate2")
        createOptions = try find("rbd_image_options_create")
        setImageOption = try find("rbd_image_options_set_uint64")
        freeOptions = try find("rbd_image_options_destroy")
        createImage = try find("rbd_create4")
        clone = try find("rbd_clone3")
        flatten = try find("rbd_flatten")
        resize = try find("rbd_resize2")
        rename = try find("rbd_rename")
        remove = try find("rbd_remove")
        listSnapshots = try find("rbd_snap_list")
        freeSnapshots = try find("rbd_snap_list_end")
        snapshotKind = try find("rbd_snap_get_namespace_type")
        takeSnapshot = try find("rbd_snap_create2")
        renameSnapshot = try find("rbd_snap_rename")
        removeSnapshot = try find("rbd_snap_remove")
    }

    /// The text to which a field points.
    static func text(at word: UInt) -> String {
        guard let start: UnsafePointer<CChar> = UnsafePointer<CChar>(bitPattern: word) else { return "" }
        return String(cString: start)
    }
}
