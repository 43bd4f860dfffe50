using System.Collections.Concurrent;
using System.Text.Json.Serialization;
using Lutra.Extensions.Tests.Support;

namespace Lutra.Extensions.Tests.StateMachines;

public sealed class ShapeWarningTests(RunningStore running) : JournalTest(running)
{
    [Theory]
    [InlineData("share", "Theatre.Shows and Theatre.ByName share a mutable object")]
    [InlineData("share a list", "Show.Seats and Show.Seats share a mutable object")]
    [InlineData("compare", "Show.Guests loses its comparer")]
    [InlineData("harmless", null)]
    public async Task Snapshots_warn_once_of_what_a_restart_changes_and_stop_nothing(string command, string? warning)
    {
        ConcurrentQueue<string> warnings = [];
        var copy = await OpenAsync<Theatre>(new() { SnapshotAfterBytes = Often, OnWarning = found => warnings.Enqueue(found.Message) });
        await copy.SubmitAsync(command);
        await SnapshotAsync(copy);
        await SnapshotAsync(copy);
        Assert.Null(copy.Status.Warning);
        if (warning is null)
            Assert.Empty(warnings);
        else
            Assert.Contains(warning, Assert.Single(warnings));
    }

    private sealed record Price(int Amount, IReadOnlyList<int> Discounts, int[] Fees);

    private sealed class Show
    {
        public Price? Price { get; set; }

        public List<int> Seats { get; set; } = [];

        public HashSet<string> Guests { get; set; } = new(StringComparer.Ordinal);

        [JsonObjectCreationHandling(JsonObjectCreationHandling.Populate)]
        public HashSet<string> Cast { get; } = new(StringComparer.OrdinalIgnoreCase);
    }

    private sealed class Theatre : IStateMachine<string, int>
    {
        public List<Show> Shows { get; set; } = [new() { Price = new(5, [1], []) }];

        public Dictionary<string, Show> ByName { get; set; } = [];

        public Show First => Shows[0];

        public int Apply(string command, CommandContext context)
        {
            ByName[command] = command switch
            {
                "share" => First,
                "share a list" => new() { Seats = First.Seats },
                "compare" => new() { Guests = new(StringComparer.OrdinalIgnoreCase) },
                _ => new() { Price = First.Price },
            };
            return 1;
        }
    }
}
