using Lutra.Cli.Commands.Bench.Kubernetes.Objects;
using Lutra.Cli.Commands.Bench.Kubernetes.Results;
using Lutra.Cli.Commands.Bench.Kubernetes.Store;
using Lutra.Protocol.Etcd;

namespace Lutra.Cli.Commands.Bench.Kubernetes.Traffic;

/// <summary>In each round all API servers try to update one key, and the winner compacts to the revision of the round before.</summary>
/// <param name="revision">The revision at the start, which counts as a round.</param>
internal sealed class Compactor(ObjectTable table, IReadOnlyList<ApiServer> servers, StoreGuard guard, long revision, Measurements measured, RunTasks tasks)
{
    private readonly ObjectWriter writer = new(table, RequestKind.Compaction, measured, tasks.Token);
    private Task latest = Task.CompletedTask;

    public void AddTo(Schedule schedule, TimeSpan round) => schedule.Add(round, round, (turn, intended) => tasks.Add(latest = RoundAsync(latest, turn, intended)));

    private async Task RoundAsync(Task before, long turn, long intended)
    {
        await before;
        var (kind, version) = (table.Kind, table[0].Version);
        var winner = servers[(int)(turn % servers.Count)];
        var request = Requests.UpdateByVersion(kind.Key(default), version, kind.Value(default, version + 1));
        var (reply, wasRepeated) = await winner.ClientOf(kind).TransactAsync(request, tasks.Token);
        writer.Settle("an update", default, reply, wasRepeated, Requests.FoundBy(reply));
        await CheckAloneAsync();
        try
        {
            await winner.ClientOf(kind).CallAsync("etcdserverpb.KV/Compact", new CompactionRequest { Revision = revision }, CompactionResponse.Parser, isLong: true, tasks.Token);
        }
        catch (LutraException done) when (done.Error == LutraError.Compacted)
        {
            // By an earlier attempt, or by the store itself.
        }

        measured.Time(RequestKind.Compaction, intended);
        revision = reply.Header.Revision;
        foreach (var loser in servers.Where(server => server != winner))
        {
            if ((await loser.ClientOf(kind).TransactAsync(request, tasks.Token)).Reply.Succeeded)
                measured.Fault($"{kind.Key(default).ToStringUtf8()}: two updates of version {version} succeeded");
        }
    }

    // Others may have begun to use the store since the start.
    private async Task CheckAloneAsync() => await servers[0].ClientOf(table.Kind).RepeatAsync(
        async (_, ending) =>
        {
            await guard.CheckAloneAsync(ending);
            return true;
        },
        isLong: true,
        tasks.Token);
}
