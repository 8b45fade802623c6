import Foundation

/// `make test` runs a few seeds of each long random test. `make test-all SUITES=seeds` runs them all.
let runsAllSeeds = ProcessInfo.processInfo.environment["OVM_ALL_SEEDS"] != nil

/// The seeds that this run takes.
func chosenSeeds(_ all: ClosedRange<UInt64>) -> [UInt64] { Array(all.prefix(runsAllSeeds ? all.count : 2)) }
