import APIClient
import APIDocuments
import ArgumentParser

/// The roles that the query port accepts.
enum AccountRole: String, ExpressibleByArgument, CaseIterable, Sendable {
    case monitor
    case viewer
    case user
    case manager
    case administrator
}

/// `ovm account set`
struct AccountSetCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "set", abstract: "Change the role, the groups or the expiry of an account.",
        discussion: """
            The changes apply immediately. For example, an account that loses access to a virtual machine is disconnected from \
            that machine's console.

            If you make several changes and the command fails, some changes may still have been applied. Check the result with `ovm \
            account show NAME`.

            `--sso ID` links the account to a person's single sign-on ID. To find the ID, ask the person to run `ovm login --sso`. \
            The login will fail, and its error message shows the ID after the word 'subject'.

              ovm account set anna --role manager
              ovm account set anna --add-group billing --remove-group shop
              ovm account set anna --expires 90d
              ovm account set vera --sees groups
              ovm account set anna --sso 248289761001
            """)

    /// The part of the pool that a viewer sees.
    enum Visibility: String, ExpressibleByArgument, CaseIterable, Sendable {
        case pool
        case groups
    }

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Argument(help: "The account's name.", completion: .accountNames) var name: String
    @Option(help: "The account's new role.") var role: AccountRole?
    @Option(help: "What a viewer account can see: the whole pool, or only the objects of its groups.") var sees: Visibility?
    @Option(help: ArgumentHelp("Groups to add the account to.", valueName: "group,group"), completion: .groupLists)
    var addGroup: [NameListArgument] = []
    @Option(help: ArgumentHelp("Groups to remove the account from.", valueName: "group,group"), completion: .groupLists)
    var removeGroup: [NameListArgument] = []
    @Option(help: ArgumentHelp("The time until the account expires, such as 90d, or never.", valueName: "time"))
    var expires: ExpiryArgument?
    @Option(
        help: ArgumentHelp(
            "Let the person with this single sign-on ID log in to the account ('' removes the ID).",
            valueName: "subject"))
    var sso: String?

    func validate() throws {
        guard role != nil || sees != nil || !addGroup.isEmpty || !removeGroup.isEmpty || expires != nil || sso != nil else {
            throw ValidationError("Nothing to change. Add --role, --sees, --add-group, --remove-group, --expires or --sso.")
        }
    }

    func run() async throws {
        let request = ChangeAccountRequest(
            role: role?.rawValue, seesWholePool: sees.map { $0 == .pool }, addGroups: addGroup.names, removeGroups: removeGroup.names,
            ttlSeconds: expires?.seconds, isPermanent: expires.map { $0.seconds == nil }, ssoSubject: sso)
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let changed = try await client.changeAccount(name, request)
            try console.show(changed) { AccountText.properties(of: changed) }
        }
    }
}

/// A lifetime on the command line, or `never`.
struct ExpiryArgument: ExpressibleByArgument, Sendable {
    /// Nil for `never`.
    let seconds: Int64?

    init?(argument: String) {
        if argument == "never" {
            seconds = nil
        } else {
            guard let time = TimeArgument(argument: argument) else { return nil }
            seconds = time.seconds
        }
    }
}

/// `ovm account password`
struct AccountPasswordCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "password", abstract: "Set the password of an account.",
        discussion: """
            The command prompts for the new password. If you change your own password, you must enter the current password first.

            In a script, write the new password to standard input. For your own account, write two lines: the current password, then the \
            new one.

            All login sessions of the account are closed, except the one that runs this command.

              ovm account password
              ovm account password anna
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Argument(help: "The account's name (default: your own account).", completion: .accountNames) var name: String?

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let account = if let name { try await client.account(name) } else { try await client.ownAccount() }
            let old = account.isYours && account.hasPassword ? try PasswordPrompt.read("Current password for \(account.name): ") : nil
            let new = try PasswordPrompt.readNew(of: account.name)
            let changed = try await client.setPassword(of: account.name, SetPasswordRequest(password: new, oldPassword: old))
            try console.confirm(changed, "Account \(account.name) has a new password.")
        }
    }
}

/// `ovm account lock`
struct AccountLockCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "lock", abstract: "Lock an account without deleting it.",
        discussion: """
            Nobody can use the account until you run `ovm account unlock`. The account's login sessions, consoles and live event lists are \
            closed immediately. Its password and tokens work again after the unlock.

              ovm account lock anna --reason "on leave"
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Argument(help: "The account's name.", completion: .accountNames) var name: String

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let changed = try await client.changeAccount(name, ChangeAccountRequest(isLocked: true))
            try console.confirm(changed, "Account \(name) is locked.")
        }
    }
}

/// `ovm account unlock`
struct AccountUnlockCommand: AsyncParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "unlock", abstract: "Unlock an account.",
        discussion: """
              ovm account unlock anna
            """)

    @OptionGroup var options: ClientOptions
    @OptionGroup var reason: ReasonOption
    @Argument(help: "The account's name.", completion: .accountNames) var name: String

    func run() async throws {
        try await ClientSession.run(options, reason: reason.reason) { client, console in
            let changed = try await client.changeAccount(name, ChangeAccountRequest(isLocked: false))
            try console.confirm(changed, "Account \(name) is unlocked.")
        }
    }
}
