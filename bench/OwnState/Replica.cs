using System.Diagnostics;
using System.Globalization;
using Lutra;

namespace OwnState;

/// <summary>One of the three processes. It prints a line when it is ready, waits for one, and then prints its callers' durations.</summary>
internal static class Replica
{
    private const int Callers = 48;

    /// <summary>Every transfer pays the same account, except in the forms that end with "apart".</summary>
    public static string[] Forms { get; } = ["dotnext", "state-machine", "update", "compare", "update-apart", "compare-apart"];

    public static TimeSpan Measured { get; } = TimeSpan.FromSeconds(8);

    // On busy cores, the JIT takes this long to optimize the code.
    private static TimeSpan WarmUp { get; } = TimeSpan.FromSeconds(40);

    public static async Task<int> RunAsync(string form, int index, string folder, string[] peers)
    {
        Func<Transfer, Task> transfer;
        Func<int> callers = () => Callers / peers.Length;
        if (form == "dotnext")
        {
            // Its TCP transport does not forward commands, so all callers run in the leader's process. That saves it a hop.
            var ledger = await DotNextLedger.StartAsync(index, folder, peers);
            (transfer, callers) = (ledger.TransferAsync, () => ledger.IsLeader ? Callers : 0);
        }
        else
        {
            transfer = await StartLutraAsync(form, index, folder, peers);
        }

        Console.WriteLine();
        Console.ReadLine();
        var clock = Stopwatch.StartNew();
        var durations = await Task.WhenAll(Enumerable.Range(0, callers()).Select(caller => Task.Run(async () =>
        {
            var from = $"accounts/{index}-{caller}";
            var payment = new Transfer(from, form.EndsWith("apart", StringComparison.Ordinal) ? $"{from}-savings" : "accounts/shop", 1);
            List<double> millis = [];
            while (clock.Elapsed is var began && began < WarmUp + Measured)
            {
                await transfer(payment);
                if (clock.Elapsed >= WarmUp)
                    millis.Add((clock.Elapsed - began).TotalMilliseconds);
            }

            return millis;
        })));
        var numbers = durations.SelectMany(all => all).Select(each => each.ToString("0.0", CultureInfo.InvariantCulture));
        Console.WriteLine(string.Join(' ', numbers));
        Console.ReadLine();
        return 0;
    }

    private static async Task<Func<Transfer, Task>> StartLutraAsync(string form, int index, string folder, string[] peers)
    {
        var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Label = $"{index + 1}",
            Directory = folder,
            Address = peers[index],
            Peers = peers,
            ListenForPeers = true,
        });
        await node.WaitUntilReadyAsync();
        if (form == "state-machine")
        {
            var ledger = await node.ReplicateAsync<Ledger, Transfer, long>("ledger/");
            return transfer => ledger.SubmitAsync(transfer).AsTask();
        }

        return form.StartsWith("update", StringComparison.Ordinal) ? UpdateAsync : CompareAndRetryAsync;

        async Task UpdateAsync(Transfer transfer) => await node.UpdateAsync([transfer.From, transfer.To], keys =>
        {
            keys.PutJson(transfer.From, keys.GetJson<long>(transfer.From) - transfer.Amount);
            keys.PutJson(transfer.To, keys.GetJson<long>(transfer.To) + transfer.Amount);
        });

        // The loop that an application would write by hand, with an exponential backoff.
        async Task CompareAndRetryAsync(Transfer transfer)
        {
            for (var backoffMillis = 4; ; backoffMillis = Math.Min(2 * backoffMillis, 2000))
            {
                var read = await node.Transaction().Then(Do.Get(transfer.From), Do.Get(transfer.To)).RunAsync();
                var (from, to) = (read.ReadKey(0), read.ReadKey(1));
                var write = node.Transaction()
                    .If(When.Unchanged(transfer.From, from?.ModRevision ?? default))
                    .If(When.Unchanged(transfer.To, to?.ModRevision ?? default))
                    .Then(Do.PutJson(transfer.From, (from?.Json<long>() ?? 0) - transfer.Amount))
                    .Then(Do.PutJson(transfer.To, (to?.Json<long>() ?? 0) + transfer.Amount));
                if ((await write.RunAsync()).Succeeded)
                    return;
                await Task.Delay(Random.Shared.Next(backoffMillis));
            }
        }
    }
}
