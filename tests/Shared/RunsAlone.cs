namespace Lutra.Testing;

/// <summary>The collection for tests that measure the whole process, such as its memory. No other test runs at the same time.</summary>
[CollectionDefinition(nameof(RunsAlone), DisableParallelization = true)]
public sealed class RunsAlone;
