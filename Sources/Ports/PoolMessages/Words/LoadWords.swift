import PoolModel

/// The words of the alerts about load and growth, and of thresholds. `AlertTitles` has their titles.
enum LoadWords {
    static let all: [Message: String] = [
        .alertProcessorsWait: """
        Virtual machines{servers? on {servers}} have waited for CPUs for 10 minutes or more: {vms}. => Look at the bottleneck of a \
        machine[: `ovm vm diagnose {vm}`]. If its server is busy, migrate machines to a server with idle CPUs.
        """,
        .alertRepositoryFillsUp: """
        Repository "{repository}" grows by about {growth} a day. At this rate it is full in about {days} {days>1?days|day}. => Enlarge \
        the storage, or move disks to another repository. Old snapshots and the bin take space too.{@storage-show {repository}}
        """,
        .alertStorageSlow: """
        Virtual machines have waited for {repository?repository "{repository}"|disks outside the repositories} for 10 minutes or more: \
        {vms}. => Look at the bottleneck of a machine[: `ovm vm diagnose {vm}`]. It names the machine or the job that loads the \
        storage, if there is one.
        """,
        .alertThresholdExceeded: """
        The threshold "{threshold}" is exceeded by {vms}. {figure:figure:capital} was above {limit}{figure:unit}{minutes? for {minutes} \
        min}. => {minutes?Look at the bottleneck of a machine[: `ovm vm diagnose {vm}`].|Delete the snapshots that nobody needs[: \
        `ovm snapshot ls {vm}`].} A manager can also change the threshold.
        """,
        .noSuchThreshold: "The pool has no threshold \"{threshold}\". => Look at the list of thresholds[: `ovm alert threshold ls`].",
        .thresholdDeleted: "The threshold \"{threshold}\" was deleted.",
        .thresholdHasNoTime: "A threshold for `{figure}` opens its alert at once. => Leave out the time.",
        .thresholdLimitInvalid: "The limit for `{figure}` is not valid. => Choose a whole number from 1 to {limit}.",
        .thresholdListsTooLong: """
        A threshold can list at most {limit} tags, {limit} groups and {limit} machines. The value of a tag can have {bytes} bytes. => \
        Select the machines by a common tag.
        """,
        .thresholdSelectionInvalid: """
        A threshold is either for all machines, or for some tags, groups and machines. => Choose one of these two ways.
        """,
        .thresholdSet: "The threshold \"{threshold}\" was set: {figure:figure} above {limit}{figure:unit}.",
        .thresholdTimeInvalid: "The time of the threshold is not valid. => Choose 1 to {limit} minutes.",
        .tooManyThresholds: "The pool can have at most {limit} thresholds. => Delete one, or let one select more machines.",
    ]
}
