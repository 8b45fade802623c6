/// Lines of a vm.cfg with which a user would reach the server itself, and a word that the refusal must have.
///
/// The rest of the configuration is harmless. It has one disk on released storage, and boots with pygrub.
enum HostileSettings {
    static let all = disks + boot + programs + devices + screens + networks + resources

    private static let disks = [
        ("disk = ['phy:/dev/sda,xvda,w']", "/dev/sda"), ("disk = ['sda,,xvda,w']", "/dev/sda"),
        ("disk = ['/etc/shadow,raw,xvda,r']", "/etc/shadow"), ("disk = '/dev/sda,raw,xvda'", "/dev/sda"),
        ("disk = ('/dev/sda,raw,xvda',)", "/dev/sda"), ("disk += ['/dev/sdb,raw,xvdb,w']", "/dev/sdb"),
        ("disk = [{'uname': 'phy:/dev/sda', 'dev': 'xvda', 'mode': 'w'}]", "/dev/sda"),
        ("disk = [u'/dev/' 'sda,raw,xvda']", "/dev/sda"), ("disk = ['vdev=xvda, target=/dev/sda']", "/dev/sda"),
        ("disk = ['/OVS/users/../secret,raw,xvda']", "/OVS/users/../secret"), ("disk = ['/OVS/users2/a,raw,xvda']", "/OVS/users2/a"),
        (#"disk = ["/OVS/users/\x2e\x2e/secret,raw,xvda"]"#, "/OVS/users/../secret"),
        ("disk = ['users/../sda,raw,xvda']", "/dev/users/../sda"), ("disk = ['/OVS//./other/a,raw,xvda']", "/OVS//./other/a"),
        ("disk = ['/OVS/users/suspended/p/web01-7-3.state,raw,xvda,r']", "/OVS/users/suspended"),
        ("disk = [',hdc:cdrom,r', '/dev/sr0,raw,hdd,cdrom']", "/dev/sr0"),
        ("disk = ['vdev=xvda, backendtype=qdisk, target=rbd:pool/image']", "rbd:pool/image"),
        ("disk = ['vdev=xvda, backendtype=qdisk, target=nbd:unix:/run/x']", "nbd:unix:/run/x"),
        (#"disk = ['vdev=xvda, target=json:{"driver":"host_device"}']"#, "json:"),
        ("disk = ['nbd:10.0.0.1,raw,xvda']", "`script` for disk xvda"), ("disk = ['drbd:res0,xvda,w']", "`script` for disk xvda"),
        ("disk = ['vdev=xvda, script=/OVS/users/evil, target=/OVS/users/a']", "`script` for disk xvda"),
        ("disk = ['/OVS/users/a,qcow2,xvda']", "`format` for disk xvda"),
        ("disk = ['tap:vhd:/OVS/users/a,xvda,w']", "`format` for disk xvda"),
        ("disk = ['vdev=xvda, format=qed, target=/OVS/users/a']", "`format` for disk xvda"),
        ("disk = ['vdev=xvda, target=/OVS/users/a,file.filename=/etc/shadow']", "special characters"),
        ("disk = ['/OVS/users/a b,raw,xvda']", "special characters"), ("disk = ['/OVS/users/$(reboot),raw,xvda']", "special characters"),
        ("disk = ['vdev=xvda, backend=storage, target=/OVS/users/a']", "`backend` for disk xvda"),
        ("disk = ['vdev=xvda, backendtype=standalone, target=/OVS/users/a']", "backendtype"),
        ("disk = ['vdev=xvda, specification=virtio, target=/OVS/users/a']", "specification"),
        ("disk = ['vdev=xvda, colo, colo-host=10.0.0.1, target=/OVS/users/a']", "colo-host"),
        ("disk = ['vdev=xvda, wibble=1, target=/OVS/users/a']", "wibble"),
    ]

    private static let boot = [
        ("bootloader = '/bin/sh'", "bootloader"), ("bootloader = 'pygrub'; bootloader = '/bin/sh'", "bootloader"),
        ("bootloader = '/OVS/users/pygrub'", "bootloader"), ("bootloader = '/usr/lib/xen-../bin/../../pygrub'", "bootloader"),
        ("BOOTLOADER = '/bin/sh'", "BOOTLOADER"), ("bootloader_args = ['--output-directory=/etc']", "bootloader_args"),
        ("bootloader_args = '--output-directory=/etc'", "bootloader_args"), ("kernel = '/etc/shadow'", "kernel"),
        ("kernel = '/OVS/users/hvmloader'", "kernel"), ("kernel = '/usr/lib/xen/boot/../../../../etc/shadow'", "kernel"),
        ("ramdisk = '/etc/shadow'", "ramdisk"), ("ramdisk = '/OVS/users/a'", "ramdisk"), ("boot = 'c,splash=/etc/shadow'", "boot"),
        ("firmware = '/tmp/loader'", "firmware"), ("firmware_override = '/tmp/loader'", "firmware_override"),
        ("bios_path_override = '/etc/shadow'", "bios_path_override"), ("smbios_firmware = '/etc/shadow'", "smbios_firmware"),
        ("acpi_firmware = '/etc/shadow'", "acpi_firmware"), ("pvshim_path = '/etc/shadow'", "pvshim_path"),
        ("device_tree = '/etc/shadow'", "device_tree"),
    ]

    private static let programs = [
        ("device_model_override = '/bin/sh'", "device_model_override"), ("device_model = '/bin/sh'", "device_model"),
        ("device_model_args = ['-drive', 'file=/dev/sda']", "device_model_args"),
        ("device_model_args_hvm = ['-monitor', 'tcp::4444,server']", "device_model_args_hvm"),
        ("device_model_args_pv = '-daemonize'", "device_model_args_pv"), ("device_model_user = 'root'", "device_model_user"),
        ("device_model_version = 'qemu-xen-traditional'", "device_model_version"),
        ("stubdomain_kernel = '/etc/shadow'", "stubdomain_kernel"), ("colo_proxy = 'x'", "colo_proxy"),
    ]

    private static let devices = [
        ("pci = ['01:00.0']", "pci"), ("pci = '01:00.0'", "pci"), ("usbdev = ['type=hostdev,hostbus=1,hostaddr=3']", "usbdev"),
        ("usbctrl = ['type=qusb']", "usbctrl"), ("usbdevice = 'host:1d6b:0002'", "usbdevice"),
        ("usbdevice = ['tablet', 'host:1d6b:0002']", "usbdevice"), ("dtdev = ['/soc/ethernet']", "dtdev"),
        ("iomem = ['fe000,10']", "iomem"), ("ioports = ['2f8-2ff']", "ioports"), ("irqs = [4]", "irqs"),
        ("p9 = ['tag=x,path=/etc,security_model=none']", "p9"), ("channel = ['connection=socket,name=x,path=/run/x']", "channel"),
        ("vtpm = ['backend=0']", "vtpm"), ("virtio = ['type=virtio,device']", "virtio"), ("pvcalls = ['backend=0']", "pvcalls"),
        ("serial = '/dev/ttyS0'", "serial"), ("serial = ['pty', 'file:/etc/passwd']", "serial"), ("serial = 'tcp::4444,server'", "serial"),
        ("soundhw = 'es1370'", "soundhw"), ("gfx_passthru = 1", "gfx_passthru"), ("rdm = 'strategy=host'", "rdm"),
    ]

    private static let screens = [
        ("vnclisten = 'unix:/etc/x'", "vnclisten"), ("vnclisten = '0.0.0.0:1,websocket=on'", "vnclisten"),
        ("vnclisten = '0.0.0.0:2999'", "vnclisten"), ("vncdisplay = 2999", "vncdisplay"), ("sdl = 1", "sdl"),
        ("vfb = ['type=vnc,vnclisten=unix:/etc/x']", "vfb"), ("vfb = ['type=sdl']", "vfb"),
        ("vfb = [{'type': 'vnc', 'vncpasswd': 'a,vnclisten=unix:/x'}]", "vfb"), ("vfb = ['type=vnc,keymap=/etc/shadow']", "vfb"),
        ("keymap = '/etc/shadow'", "keymap"), ("display = ':0'", "display"), ("spice = 1", "spice"),
    ]

    private static let networks = [
        ("vif = ['script=/bin/sh']", "`script` for vif 0"), ("vif = ['', {'script': '/bin/sh'}]", "`script` for vif 1"),
        ("vif = ['vifname=eth0']", "vifname"), ("vif = ['ip=10.0.0.1']", "`ip` for vif 0"), ("vif = ['backend=net']", "backend"),
        ("vif = ['netdev=eth0']", "gatewaydev"), ("vif = ['mtu=68']", "mtu"),
        ("vif = ['model=vfio-pci']", "model"), ("vif = ['bridge=x;reboot']", "`bridge` for vif 0"), ("vif = ['wibble=1']", "wibble"),
    ]

    private static let resources = [
        ("cpus = '0'", "cpus"), ("pool = 'Pool-0'", "pool"), ("cpu_weight = 65535", "cpu_weight"), ("nestedhvm = 1", "nestedhvm"),
        ("altp2m = 'external'", "altp2m"), ("max_grant_frames = 100000", "max_grant_frames"), ("shadow_memory = 100000", "shadow_memory"),
        ("seclabel = 'system_u:system_r:dom0_t'", "seclabel"), ("passthrough = 'sync_pt'", "passthrough"), ("e820_host = 1", "e820_host"),
        ("driver_domain = 1", "driver_domain"), ("cpuid = 'host,svm=1'", "cpuid"), ("cpuid = ['1:ecx=1xxxxxxx']", "cpuid"),
        ("on_crash = 'coredump-restart'", "on_crash"), ("on_poweroff = 'coredump_destroy'", "on_poweroff"), ("wibble = 'x'", "wibble"),
    ]
}
