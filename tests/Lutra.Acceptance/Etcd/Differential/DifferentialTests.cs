using System.Text;
using Lutra.Acceptance.Faults;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Etcd.Differential;

/// <summary>
/// Sends the same requests, valid and invalid, to etcd and to Lutra. The responses must be equal except for ids, times and what <see
/// cref="VersionDifferences"/> lists. Each sequence depends only on its seed. LUTRA_DIFFERENTIAL_REQUESTS sets the number of requests.
/// </summary>
public sealed class DifferentialTests : IAsyncLifetime
{
    private const int StepsOfSequence = 60;
    private const int ReportsMax = 5;

    private readonly OneLutra lutra = new();
    private readonly OneEtcd etcd = new();

    public async ValueTask InitializeAsync() => await Task.WhenAll(lutra.InitializeAsync().AsTask(), etcd.InitializeAsync().AsTask());

    public async ValueTask DisposeAsync()
    {
        await lutra.DisposeAsync();
        await etcd.DisposeAsync();
    }

    [Fact]
    public async Task Whatever_is_asked_etcd_and_Lutra_answer_the_same()
    {
        etcd.Require();
        if (!Tool.Run("etcd", "--version").Output.Contains("etcd Version: 3.4.", StringComparison.Ordinal))
            Tools.NotRun("the etcd on the PATH is not 3.4, and VersionDifferences knows no other");
        using var pair = new StorePair(etcd.Endpoints[0], lutra.Endpoints[0]);
        var search = new Search(Amount.Of("LUTRA_DIFFERENTIAL_REQUESTS", Tier.Pick(5000, full: 100_000)));
        var seed = Seeded.Seed();
        var reports = new List<string>();
        for (; search.ContinuesAfter(pair.Asked) && reports.Count < ReportsMax; seed++)
        {
            var sequence = new StepDraw(seed).Sequence(StepsOfSequence);
            if (await pair.RunAsync(sequence) is { } found)
                reports.Add(await ReportAsync(pair, seed, sequence, found));
        }

        Assert.True(reports.Count == 0, string.Join("\n\n", reports));
    }

    private static async Task<string> ReportAsync(StorePair pair, int seed, IReadOnlyList<Step> sequence, Disagreement found)
    {
        var (smallest, disagreement) = await Minimiser.ReduceAsync(pair, sequence, found);
        var text = new StringBuilder($"They differ at the last of {smallest.Count} steps of the sequence {seed}:\n");
        foreach (var step in smallest)
            text.Append(CutAt($"    {step}", 2000)).Append('\n');
        return text.Append($"  etcd:\n        {disagreement.Theirs}\n  Lutra:\n        {disagreement.Ours}\n")
            .Append($"Again: LUTRA_SEED={seed - 1} LUTRA_DIFFERENTIAL_REQUESTS=1 ")
            .Append("dotnet test tests/Lutra.Acceptance --filter FullyQualifiedName~Differential")
            .ToString();
    }

    private static string CutAt(string text, int length) => text.Length <= length ? text : $"{text[..length]}...";
}
