using System.Text;
using System.Text.Json;

namespace Lutra.Extensions.Tests.Upgrades;

/// <summary>The keys of a state machine as earlier releases wrote them: a snapshot, and a command after it.</summary>
public sealed class OldStateMachineTests
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    [Theory]
    [InlineData("0.6.0")]
    [InlineData("0.7.0")]
    public async Task The_keys_of_a_release_are_read(string release) =>
        await AssertReadAsync(await File.ReadAllTextAsync(FileOf(release)));

    /// <summary>With LUTRA_RECORD=VERSION it keeps the writes as those of a release.</summary>
    [Fact]
    public async Task The_keys_of_this_build_are_read()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using (var first = await OpenAsync(node, snapshotAfter: TimeSpan.FromMilliseconds(1)))
        {
            await first.SubmitAsync(new Reserve("ann"));
            await Poll.UntilAsync(async () => await node.GetAsync("seats/log/head") is { Version: > 1 });
        }

        await using var second = await OpenAsync(node, Timeout.InfiniteTimeSpan);
        await second.SubmitAsync(new Reserve("bob"));

        var changes = await node.History.ReadAsync(new HistoryQuery(KeyRange.All)).ToListAsync();
        var writes = changes.Select(each => new Write(
            each.Revision.Value, Encoding.UTF8.GetString(each.Key.Span), each.Kind == ChangeKind.Delete ? null : each.Current.Text()));
        var recorded = JsonSerializer.Serialize(writes.OrderBy(write => write.Revision), Indented);
        if (Environment.GetEnvironmentVariable("LUTRA_RECORD") is { Length: > 0 } release)
            await File.WriteAllLinesAsync(FileOf(release), [recorded]);
        await AssertReadAsync(recorded);
    }

    private static string FileOf(string release) =>
        Path.Combine(Repository.Root(), "tests", "Lutra.Extensions.Tests", "Upgrades", $"state-machine-{release}.json");

    private static async Task<Replicated<Seats, Reserve, int>> OpenAsync(LutraNode node, TimeSpan snapshotAfter) =>
        await node.ReplicateAsync<Seats, Reserve, int>(
            "seats/", new StateMachineOptions { SnapshotAfter = snapshotAfter, Timeout = TimeSpan.FromMinutes(2) });

    // The format uses the revisions and versions of the keys, so all writes are repeated.
    private static async Task AssertReadAsync(string recorded)
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        foreach (var writes in JsonSerializer.Deserialize<Write[]>(recorded)!.GroupBy(write => write.Revision))
        {
            await node.Transaction().Then([.. writes.Select(OperationOf)]).RunAsync();
            Assert.Equal(writes.Key, node.Revision.Value);
        }

        await using var seats = await OpenAsync(node, Timeout.InfiniteTimeSpan);
        Assert.Equal(3, await seats.SubmitAsync(new Reserve("cat")));
        Assert.Equal("ann bob cat", await seats.ReadAsync(state => string.Join(' ', state.Taken)));

        static Operation OperationOf(Write write) => write.Value is null ? Do.Delete(write.Key) : Do.Put(write.Key, write.Value);
    }

    private sealed record Write(long Revision, string Key, string? Value);

    private sealed record Reserve(string Customer);

    private sealed class Seats : IStateMachine<Reserve, int>
    {
        public List<string> Taken { get; set; } = [];

        public int Apply(Reserve command, CommandContext context)
        {
            Taken.Add(command.Customer);
            return Taken.Count;
        }
    }
}
