using System.Text;
using System.Text.Json;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Extensions.Tests.Upgrades;

/// <summary>The keys of a state machine as earlier releases wrote them: a snapshot, and commands and notes after it.</summary>
public sealed class OldStateMachineTests
{
    private static readonly JsonSerializerOptions Indented = new() { WriteIndented = true };

    [Theory]
    [InlineData("0.6.0")]
    [InlineData("0.7.0")]
    [InlineData("0.8.0")]
    [InlineData("0.9.0")]
    [InlineData("0.10.0")]
    [InlineData("0.11.0")]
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

        var recorded = JsonSerializer.Serialize(await WriteNotesAsync(node), Indented);
        if (Environment.GetEnvironmentVariable("LUTRA_RECORD") is { Length: > 0 } release)
            await File.WriteAllLinesAsync(FileOf(release), [recorded]);
        await AssertReadAsync(recorded);
    }

    // Leaves the notes of a refused command, of a roll call, of a copy that differs, and of an invitation.
    // Returns all writes up to the invitation, because the snapshot that follows it replaces the notes.
    private static async Task<Write[]> WriteNotesAsync(LutraNode node)
    {
        // The copies stay open, because one that stops gets a snapshot stored, which leaves no reason for an invitation.
        await using var writer = await OpenAsync(node, Timeout.InfiniteTimeSpan);
        await writer.SubmitAsync(new Reserve("bob"));
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await writer.SubmitAsync(new Reserve("ann")));
        await WritesUntilAsync(node, NoteKind.RollCall);

        await using var canary = await OpenAsync<OneSeat>(node, Timeout.InfiniteTimeSpan);
        await Assert.ThrowsAsync<InvalidOperationException>(async () => await canary.SubmitAsync(new Reserve("ann")));

        await using var reader = await OpenAsync(node, snapshotAfter: TimeSpan.FromMilliseconds(1));
        return await WritesUntilAsync(node, NoteKind.Invitation);
    }

    private static async Task<Write[]> WritesUntilAsync(LutraNode node, NoteKind note)
    {
        await Poll.UntilAsync(async () => (await ReadWritesAsync(node)).Any(HasNote));
        var writes = await ReadWritesAsync(node);
        var last = writes.First(HasNote).Revision;
        return [.. writes.Where(write => write.Revision <= last)];

        bool HasNote(Write write) => write.Value?.Contains($"\"enable\":-{(int)note},", StringComparison.Ordinal) == true;
    }

    private static async Task<List<Write>> ReadWritesAsync(LutraNode node) => await node.History.ReadAsync(new HistoryQuery(KeyRange.All))
        .Select(each => new Write(
            each.Revision.Value, Encoding.UTF8.GetString(each.Key.Span), each.Kind == ChangeKind.Delete ? null : each.Current.Text()))
        .OrderBy(write => write.Revision)
        .ToListAsync();

    private static string FileOf(string release) =>
        Path.Combine(Repository.Root(), "tests", "Lutra.Extensions.Tests", "Upgrades", $"state-machine-{release}.json");

    private static Task<Replicated<Seats, Reserve, int>> OpenAsync(LutraNode node, TimeSpan snapshotAfter) =>
        OpenAsync<Seats>(node, snapshotAfter);

    private static async Task<Replicated<T, Reserve, int>> OpenAsync<T>(LutraNode node, TimeSpan snapshotAfter)
        where T : Seats, new() =>
        await node.ReplicateAsync<T, Reserve, int>(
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

    // Since 0.11.0, the numbers of its members are stored.
    private enum Section
    {
        Stalls,
        Balcony,
    }

    private class Seats : IStateMachine<Reserve, int>
    {
        public List<string> Taken { get; set; } = [];

        public Section Section { get; set; }

        public virtual int Apply(Reserve command, CommandContext context)
        {
            if (Taken.Contains(command.Customer))
                throw new InvalidOperationException("The customer has a seat.");
            Taken.Add(command.Customer);
            return Taken.Count;
        }
    }

    private sealed class OneSeat : Seats
    {
        public override int Apply(Reserve command, CommandContext context) =>
            Taken.Count == 0 ? base.Apply(command, context) : throw new InvalidOperationException("Sold out.");
    }
}
