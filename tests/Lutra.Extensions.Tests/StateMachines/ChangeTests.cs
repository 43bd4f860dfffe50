using System.Collections.Concurrent;
using Lutra.Extensions.Tests.Support;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Extensions.Tests.StateMachines;

/// <summary>New code, copies that diverge, and changes to the keys by something else.</summary>
public sealed class ChangeTests(RunningStore running) : JournalTest(running)
{
    private readonly ConcurrentQueue<string> problems = [];

    [Fact]
    public async Task A_new_version_is_deployed_without_an_alarm_and_takes_effect_once_it_is_enabled()
    {
        var earlier = await OpenAsync<Journal>(Reporting());
        var later = await OpenAsync<LaterJournal>(Reporting(version: 2));
        await SnapshotAsync(earlier);
        await SnapshotAsync(later);
        Assert.Equal(await EntriesAsync(earlier), await EntriesAsync(later));
        Assert.Equal((1, 0), (later.Version, await later.ReadAsync(state => state.Letters)));
        Assert.Empty(problems);

        await later.EnableVersionAsync(2);
        Assert.Equal(2, SnapshotHead.Decode(await Store.Node.GetAsync(Prefix + "log/head"))!.Version);
        await later.EnableVersionAsync(2);
        await later.SubmitAsync("otter");
        Assert.Equal(5, await (await OpenAsync<LaterJournal>(Reporting(version: 2))).ReadAsync(state => state.Letters));
        Assert.Contains("Version 2 is enabled", await FailureAsync(() => EntriesAsync(earlier)));
        Assert.Contains("Version 2 is enabled", await FailureAsync(() => OpenAsync()));
        await Assert.ThrowsAsync<ArgumentOutOfRangeException>(async () => await later.EnableVersionAsync(3));
    }

    [Fact]
    public async Task A_quiet_state_machine_takes_a_snapshot_so_that_changed_code_does_not_rewrite_its_results()
    {
        await (await OpenAsync()).SubmitAsync("a");
        Keep(await Store.Node.ReplicateAsync<Journal, string, int>(Prefix, new() { SnapshotAfter = TimeSpan.FromMilliseconds(1) }));
        await Poll.UntilAsync(async () => (await Store.Node.GetAsync(Prefix + "log/head"))!.Version == 2);
        var changed = await OpenAsync<Shouting>(new());
        Assert.Equal(("a", false), (await EntriesAsync(changed), changed.Status.Current.HasChanged));
    }

    [Fact]
    public async Task A_renamed_property_is_refused_but_a_rollback_may_drop_a_new_one()
    {
        await (await OpenAsync<LaterJournal>(new())).SubmitAsync("a");
        Assert.Equal("a", await EntriesAsync(await OpenAsync()));
        Assert.Contains("where this code has 'Lines'", await FailureAsync(() => OpenAsync<Renamed>(new())));
    }

    [Fact]
    public async Task A_command_that_runs_out_of_memory_everywhere_can_be_reverted()
    {
        var node = Keep(await LutraNode.StartInMemoryAsync());
        var copy = await OpenAsync<Shouting>(new(), node);
        await copy.SubmitAsync("a");
        var good = node.Revision;
        var failure = await Assert.ThrowsAsync<LutraException>(async () => await copy.SubmitAsync("huge"));
        Assert.Contains($"with revision {good} drops it", failure.Message);
        await node.RevertStateMachineAsync(Prefix, good);
        Assert.Equal("A", await EntriesAsync(await OpenAsync<Shouting>(new(), node)));
    }

    [Fact]
    public async Task During_a_revert_a_copy_does_not_advise_going_back_to_before_it()
    {
        await OpenAsync<Journal>(Reporting());
        await Store.Node.PutAsync(Prefix + "log/head", "reverting");
        await Poll.UntilAsync(() => !problems.IsEmpty);
        Assert.EndsWith("It is being reverted. If that revert was interrupted, repeat it.", Assert.Single(problems));
    }

    [Fact]
    public async Task A_changed_initial_state_does_not_affect_an_existing_state_machine()
    {
        await (await OpenAsync()).SubmitAsync("a");
        Assert.Equal("a", await EntriesAsync(await OpenAsync<Prefilled>(new())));
    }

    [Fact]
    public async Task A_copy_that_diverges_stops_or_with_a_handler_continues_from_the_snapshot()
    {
        var writer = await OpenAsync(snapshotAfterBytes: Often);
        var (silent, handled) = (await OpenAsync(), await OpenAsync<Journal>(Reporting()));
        await writer.SubmitAsync("random");
        await SnapshotAsync(writer);
        await writer.SubmitAsync("later");

        Assert.Contains("$.Entries differs", await FailureAsync(() => EntriesAsync(silent)));
        Assert.Equal(await EntriesAsync(writer), await EntriesAsync(handled));
        Assert.Contains("has diverged", Assert.Single(problems));
    }

    [Fact]
    public async Task The_order_of_sets_and_dictionaries_raises_no_alarm()
    {
        var veteran = await OpenAsync<Toggles>(Reporting());
        foreach (var name in "x y z x y".Split(' '))
            await veteran.SubmitAsync(name);
        await SnapshotAsync(veteran);
        var newcomer = await OpenAsync<Toggles>(Reporting());
        await veteran.SubmitAsync("d");
        await SnapshotAsync(veteran);
        await veteran.SubmitAsync(".");

        Assert.NotEqual(await veteran.ReadAsync(OrderOf), await newcomer.ReadAsync(OrderOf));
        Assert.Empty(problems);

        static string OrderOf(Toggles state) => string.Concat(state.Set);
    }

    [Fact]
    public async Task A_snapshot_that_would_not_load_equal_is_not_stored()
    {
        var copy = await OpenAsync<Stacked>(Reporting());
        await Poll.UntilAsync(async () => await copy.SubmitAsync("a") > 0 && !problems.IsEmpty);
        Assert.Contains("cannot store a snapshot", problems.First());
        Assert.Equal(1, (await Store.Node.GetAsync(Prefix + "log/head"))!.Version);
    }

    [Fact]
    public async Task A_copy_that_cannot_read_a_command_stops_instead_of_skipping_it()
    {
        var copy = await OpenAsync();
        var options = new StateMachineOptions { SnapshotAfter = Timeout.InfiniteTimeSpan };
        await Keep(await Store.Node.ReplicateAsync<Numbers, int, int>(Prefix, options)).SubmitAsync(7);
        Assert.Contains("cannot be read from JSON", await FailureAsync(() => EntriesAsync(copy)));
    }

    [Theory]
    [InlineData("write the tail", Never)]
    [InlineData("write the tail", Often)]
    [InlineData("delete all", Never)]
    [InlineData("delete a batch", Never)]
    [InlineData("edit a batch", Never)]
    [InlineData("write the head", Often)]
    [InlineData("delete and import", Never)]
    public async Task A_foreign_change_is_an_error_until_the_state_machine_is_reverted(string change, int snapshotAfterBytes)
    {
        var node = Keep(await LutraNode.StartInMemoryAsync());
        var copy = await OpenAsync(node, snapshotAfterBytes);
        await copy.SubmitAsync("a");
        await copy.SubmitAsync("b");
        if (snapshotAfterBytes == Often)
            await SnapshotAsync(copy, node);
        await copy.DisposeAsync();
        copy = await OpenAsync(node);
        var (entries, good) = (await EntriesAsync(copy), node.Revision);
        var batch = await node.ListAsync(Prefix + "log/batches/").LastAsync();
        var exported = await node.ListAsync(Prefix).Select(key => (Operation)Do.Put(key.KeyText(), key.Value)).ToArrayAsync();
        await (change switch
        {
            "write the tail" => node.PutAsync(Prefix + "log/tail", "").AsTask(),
            "delete a batch" => node.DeleteAsync(batch.KeyText()).AsTask(),
            "edit a batch" => node.PutAsync(batch.KeyText(), batch.Text().Replace("\"b\"", "\"c\"")).AsTask(),
            "write the head" => node.PutAsync(Prefix + "log/head", (await node.GetAsync(Prefix + "log/head"))!.Value).AsTask(),
            _ => (Task)node.DeletePrefixAsync(Prefix).AsTask(),
        });
        if (change == "delete and import")
            await node.Transaction().Then(exported).RunAsync();

        await Poll.UntilAsync(() => copy.Status.Current.Failure is not null);
        Assert.Contains($"with revision {good} ", await FailureAsync(async () => await copy.SubmitAsync("c")));
        if (change != "delete all")
            Assert.Contains("RevertStateMachineAsync", await FailureAsync(() => OpenAsync(node)));

        await node.RevertStateMachineAsync(Prefix, good);
        await Poll.UntilAsync(() => copy.Status.Current.Failure is null);
        await copy.SubmitAsync("c");
        Assert.Equal($"{entries} c", await EntriesAsync(await OpenAsync(node)));
    }

    [Fact]
    public async Task A_copy_that_was_not_watching_when_its_keys_were_deleted_names_the_revision_to_revert_to()
    {
        var node = Keep(await LutraNode.StartInMemoryAsync());
        var client = new CuttableClient(node);
        var copy = await OpenAsync(client);
        await copy.SubmitAsync("a");
        var good = node.Revision;
        client.IsCut = true;
        await node.DeletePrefixAsync(Prefix);
        await Poll.UntilAsync(() => copy.Status.LastOutage is not null);
        client.IsCut = false;

        Assert.Contains($"with revision {good} ", await FailureAsync(() => EntriesAsync(copy)));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("a b c")]
    public async Task A_copy_loads_again_if_its_store_is_replaced_by_one_with_another_history(string entries)
    {
        var (node, restored) = (Keep(await LutraNode.StartInMemoryAsync()), Keep(await LutraNode.StartInMemoryAsync()));
        var (client, writer) = (new CuttableClient(node), await OpenAsync(restored));
        var copy = await OpenAsync(client);
        foreach (var entry in "x y".Split(' '))
        {
            await node.PutAsync("other", "");
            await copy.SubmitAsync(entry);
        }

        // By its position and revision, "c" could follow "y".
        foreach (var entry in entries.Split(' '))
        {
            await writer.SubmitAsync(entry);
            await restored.PutAsync("other", "");
        }

        client.IsCut = true;
        await node.DeletePrefixAsync(Prefix);
        await Poll.UntilAsync(() => copy.Status.LastOutage is not null);
        (client.Replacement, client.IsCut) = (restored, false);
        Assert.Equal(entries, await EntriesAsync(copy));
    }

    [Fact]
    public async Task Running_copies_follow_a_revert_of_the_state_machine_and_take_snapshots_after_it()
    {
        var copy = await OpenAsync(snapshotAfterBytes: Often);
        HallHost.Hasty(copy.Status.Options);
        await copy.SubmitAsync("a");
        var early = Store.Node.Revision;
        await copy.SubmitAsync("b");
        await SnapshotAsync(copy);
        await Store.Node.RevertStateMachineAsync(Prefix, early);
        await Poll.UntilAsync(() => copy.Status.Current is { Loads: > 1, Failure: null });

        await SnapshotAsync(copy);
        Assert.Equal("a", (await EntriesAsync(await OpenAsync())).TrimEnd('.', ' '));
        Assert.Contains("no intact", await FailureAsync(async () => await Store.Node.RevertStateMachineAsync(Prefix, new Revision(1))));
    }

    [Theory]
    [InlineData("snapshots/holiday.jpg")]
    [InlineData("log/head")]
    public async Task A_prefix_with_other_keys_is_refused_and_left_alone(string key)
    {
        await Store.Node.PutAsync(Prefix + key, "mine");
        Assert.Contains("Choose an empty prefix", await FailureAsync(() => OpenAsync()));
        Assert.Equal("mine", (await Store.Node.ListAsync(Prefix).SingleAsync()).Text());
    }

    [Fact]
    public async Task A_damaged_snapshot_is_not_loaded()
    {
        await OpenAsync();
        var chunk = await Store.Node.ListAsync(Prefix + "snapshots/").SingleAsync();
        await Store.Node.PutAsync(chunk.KeyText(), """{"Entries":["forged"]}""");
        Assert.Contains("something else has changed", await FailureAsync(() => OpenAsync()));
    }

    private StateMachineOptions Reporting(int version = 1) =>
        new() { Version = version, SnapshotAfterBytes = Often, OnProblem = problem => problems.Enqueue(problem.Message) };

    private sealed class Prefilled : Journal
    {
        public Prefilled() => Entries.Add("initial");
    }

    private sealed class Shouting : Journal
    {
        public override int Apply(string command, CommandContext context) =>
            command == "huge" ? new long[int.MaxValue].Length : base.Apply(command.ToUpperInvariant(), context);
    }

    private sealed class Renamed : IStateMachine<string, int>
    {
        public List<string> Lines { get; set; } = [];

        public int Apply(string command, CommandContext context) => 0;
    }

    private sealed class Numbers : IStateMachine<int, int>
    {
        public int Apply(int command, CommandContext context) => command;
    }

    private sealed class Toggles : IStateMachine<string, int>
    {
        public HashSet<string> Set { get; set; } = [];

        public Dictionary<string, int> Map { get; set; } = [];

        public int Apply(string command, CommandContext context)
        {
            if (command != "." && !(Set.Add(command) & Map.TryAdd(command, 1)))
                _ = Set.Remove(command) & Map.Remove(command);
            return 1;
        }
    }

    // Its setter applies a change that the getter does not take back.
    private sealed class Stacked : IStateMachine<string, int>
    {
        private int count;

        public int Count
        {
            get => count;
            set => count = 2 * value;
        }

        public int Apply(string command, CommandContext context) => ++count;
    }
}
