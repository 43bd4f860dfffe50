// Real processes mostly wait for elections and disks. Running some tests in parallel keeps two cores busy, and no test requires a
// duration that a busy machine cannot meet.
[assembly: Xunit.v3.Parallelization(MaxThreads = 5)]
