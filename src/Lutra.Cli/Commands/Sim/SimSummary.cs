using Lutra.Cli.Output;
using Lutra.Raft;
using Lutra.Simulation.Coverage;
using Lutra.Simulation.Runs;

namespace Lutra.Cli.Commands.Sim;

internal sealed class SimSummary
{
    // After this many runs a coverage point of the class should have been reached.
    private const int CommonSeeds = 100;
    private const int RareSeeds = 2000;

    private readonly List<RunReport> failed = [];
    private readonly CoverageTally marks = new();
    private readonly SortedDictionary<ulong, ulong> fingerprints = [];

    public int Runs { get; private set; }

    public long Done { get; private set; }

    public long Unknown { get; private set; }

    /// <summary>Client histories that were checked.</summary>
    public long Histories { get; private set; }

    /// <summary>Histories that the checker could not decide.</summary>
    public long Undecided { get; private set; }

    public TimeSpan Virtual { get; private set; }

    /// <summary>No run failed, and nearly all histories were decided.</summary>
    public bool IsClean => failed.Count == 0 && Undecided <= UndecidedMax;

    // One in a thousand histories may stay undecided, and at least one.
    private long UndecidedMax => Math.Max(1, Histories / 1000);

    public IReadOnlyList<RunReport> Failed => failed;

    public void Add(RunReport report)
    {
        Runs++;
        Done += report.RequestsDone;
        Unknown += report.RequestsUnknown;
        Virtual += report.Virtual;
        Histories += report.Histories;
        Undecided += report.Undecided;
        marks.Add(report.Coverage);
        fingerprints[report.Scenario.Seed] = report.Fingerprint;
        if (report.Violation is null)
            return;
        failed.Add(report);
        ErrorOutput.Write($"Seed {report.Scenario.Seed}: {report.Violation}");
        ErrorOutput.Hint(report.Scenario.ReproLine);
    }

    /// <summary>Prints a hash for each seed. It is the same in every process and on every machine for the same code.</summary>
    public void WriteFingerprints()
    {
        foreach (var (seed, fingerprint) in fingerprints)
            Console.Out.WriteLine($"{seed} {fingerprint:x16}");
    }

    /// <param name="withMarks">Prints how many runs reached each coverage point, not only the missing ones.</param>
    public void Write(TimeSpan elapsed, bool withMarks)
    {
        Console.Out.WriteLine(
            $"{Plural.Of(Runs, "seed")}, {failed.Count} failed; {Done} requests done, {Unknown} unknown; {Virtual.TotalMinutes:F1} virtual minutes in {elapsed.TotalSeconds:F1} s ({Virtual / elapsed:F0} times real time)");
        Console.Out.WriteLine($"{Histories} histories checked, {Undecided} undecided");
        if (Undecided > UndecidedMax)
            ErrorOutput.Write($"{Undecided} of {Histories} histories could not be decided; at most {UndecidedMax} are allowed.");
        if (withMarks)
            WriteMarks();
        Console.Out.WriteLine($"{marks.Hit} of {CoverageCatalogue.All.Count} marks hit");
        if (Runs >= CommonSeeds)
            WriteMissing(MarkClass.Common);
        if (Runs >= RareSeeds)
            WriteMissing(MarkClass.Rare);
    }

    private void WriteMissing(MarkClass expected)
    {
        foreach (var missing in marks.Missing(expected))
            Console.Out.WriteLine($"  never hit, though {expected.ToString().ToLowerInvariant()}: {missing.Name}");
    }

    private void WriteMarks()
    {
        foreach (var (mark, runs) in marks.All.OrderBy(each => each.Runs))
            Console.Out.WriteLine($"{runs,7} {mark.Mark.Expected,-9} {mark.Name}");
    }
}
