import CXenLight

extension LibxlDomainConfiguration {
    func writePlatform(_ platform: PlatformPlan) throws(XenRefusal) {
        set(\.b_info.acpi, platform.acpi)
        set(\.b_info.nested_hvm, platform.nestedVirtualization)
        set(\.b_info.localtime, platform.localTime)
        set(\.b_info.disable_migrate, platform.disablesMigration)
        if let offset = platform.clockOffset { pointer.pointee.b_info.rtc_timeoffset = UInt32(bitPattern: Int32(clamping: offset)) }
        if let mode = platform.timestampMode { pointer.pointee.b_info.tsc_mode = Self.code(of: mode) }
        if let mode = platform.timerMode { pointer.pointee.b_info.timer_mode = Self.code(of: mode) }
        if let channels = platform.eventChannels { pointer.pointee.b_info.event_channels = UInt32(clamping: channels) }
        if let frames = platform.grantFrames { pointer.pointee.b_info.max_grant_frames = UInt32(clamping: frames) }
        if let frames = platform.mapTrackFrames { pointer.pointee.b_info.max_maptrack_frames = UInt32(clamping: frames) }
        writeDeviceModel(platform)
        try writeFeatures(.flags(platform.featureMask?.restated ?? []))
        try writeFeatures(platform.processorFeatures)
        if let mask = platform.featureMask { try writeMask(mask) }
        if platform.hostMemoryMap != nil { set(\.b_info.u.pv.e820_host, platform.hostMemoryMap) }
        guard pointer.pointee.c_info.type == LIBXL_DOMAIN_TYPE_PVH else { return }
        set(\.b_info.u.pvh.pvshim, platform.shim)
        pointer.pointee.b_info.u.pvh.pvshim_path = XenMemory.copy(platform.shimPath)
        pointer.pointee.b_info.u.pvh.pvshim_cmdline = XenMemory.copy(platform.shimCommandLine)
        pointer.pointee.b_info.u.pvh.pvshim_extra = XenMemory.copy(platform.shimExtra)
    }

    private func writeDeviceModel(_ platform: PlatformPlan) {
        switch platform.deviceModelVersion {
        case .traditional: pointer.pointee.b_info.device_model_version = LIBXL_DEVICE_MODEL_VERSION_QEMU_XEN_TRADITIONAL
        case .current: pointer.pointee.b_info.device_model_version = LIBXL_DEVICE_MODEL_VERSION_QEMU_XEN
        case nil: break
        }
        pointer.pointee.b_info.device_model = XenMemory.copy(platform.deviceModel)
        pointer.pointee.b_info.device_model_user = XenMemory.copy(platform.deviceModelUser)
        pointer.pointee.b_info.extra = XenMemory.copy(platform.deviceModelArguments)
        pointer.pointee.b_info.extra_pv = XenMemory.copy(platform.deviceModelArgumentsPV)
        pointer.pointee.b_info.extra_hvm = XenMemory.copy(platform.deviceModelArgumentsHVM)
    }

    func writeRestriction(_ plan: DeviceModelPlan) {
        guard plan.isRestricted else { return }
        set(\.b_info.dm_restrict, true)
        // A restricted device model cannot serve the paravirtual keyboard. QEMU 10 ends when it tries: "Duplicate device ID".
        set(\.b_info.u.hvm.vkb_device, false)
        // A device model of the operator's choice is started directly.
        guard pointer.pointee.b_info.device_model == nil else { return }
        pointer.pointee.b_info.device_model = XenMemory.copy(DeviceModelLauncher.standard.path)
    }

    private func writeFeatures(_ features: PlatformPlan.ProcessorFeatures?) throws(XenRefusal) {
        let (lines, parse) =
            switch features {
            case nil: ([String](), library.libxl.libxl_cpuid_parse_config)
            case .leaves(let leaves): (leaves, library.libxl.libxl_cpuid_parse_config_xend)
            case .flags(let flags): (flags, library.libxl.libxl_cpuid_parse_config)
            }
        for line in lines where parse(&pointer.pointee.b_info.cpuid, line) != 0 {
            // xl only prints a message here and starts the domain with the wrong features. Such a domain may not run on other servers.
            throw XenRefusal(
                cause: "Xen does not understand \"\(ForeignText.shown(line, longest: 80))\" in the setting `cpuid` of the vm.cfg.",
                remedy: "Correct the value. A valid example is \"host,tm=0\", and xl.cfg(5) describes the syntax.")
        }
    }

    /// The mask has the form with names. The form with leaves would replace the registers of the vm.cfg, and cannot reach an MSR.
    private func writeMask(_ mask: FeatureMask) throws(XenRefusal) {
        for name in mask.hidden where library.libxl.libxl_cpuid_parse_config(&pointer.pointee.b_info.cpuid, "\(name)=0") != 0 {
            throw XenRefusal(
                cause: "Xen's library cannot hide the CPU feature \(name), which another server of the pool lacks.",
                remedy: "Update Xen on this server. Or give the machine all features of its server (`ovm vm set NAME --cpu host`).")
        }
        // A Xen that does not know a warning cannot pass it on. The guest runs without it, as it would without the baseline.
        for name in mask.added { _ = library.libxl.libxl_cpuid_parse_config(&pointer.pointee.b_info.cpuid, "\(name)=1") }
    }

    private static func code(of mode: PlatformPlan.TimestampMode) -> libxl_tsc_mode {
        switch mode {
        case .standard: LIBXL_TSC_MODE_DEFAULT
        case .alwaysEmulate: LIBXL_TSC_MODE_ALWAYS_EMULATE
        case .native: LIBXL_TSC_MODE_NATIVE
        case .nativeParavirtualized: LIBXL_TSC_MODE_NATIVE_PARAVIRT
        }
    }

    private static func code(of mode: PlatformPlan.TimerMode) -> libxl_timer_mode {
        switch mode {
        case .delayForMissedTicks: LIBXL_TIMER_MODE_DELAY_FOR_MISSED_TICKS
        case .noDelayForMissedTicks: LIBXL_TIMER_MODE_NO_DELAY_FOR_MISSED_TICKS
        case .noMissedTicksPending: LIBXL_TIMER_MODE_NO_MISSED_TICKS_PENDING
        case .oneMissedTickPending: LIBXL_TIMER_MODE_ONE_MISSED_TICK_PENDING
        }
    }
}
