using System.Buffers;
using System.Net;
using System.Text.Json;
using DotNext.IO;
using DotNext.Net.Cluster.Consensus.Raft;
using DotNext.Net.Cluster.Consensus.Raft.Membership;
using DotNext.Net.Cluster.Consensus.Raft.StateMachine;

namespace OwnState;

/// <summary>The ledger on DotNext's Raft, with its TCP transport and its write-ahead log, which syncs every entry.</summary>
internal sealed class DotNextLedger(DirectoryInfo snapshots) : SimpleStateMachine(snapshots)
{
    // About as often as Lutra's default takes a snapshot of this ledger.
    private const int SnapshotEntries = 10_000;

    private Ledger ledger = new();
    private RaftCluster cluster = null!;

    public bool IsLeader => cluster.Leader is { IsRemote: false };

    public static async Task<DotNextLedger> StartAsync(int index, string folder, string[] peers)
    {
        var machine = new DotNextLedger(Directory.CreateDirectory(Path.Combine(folder, $"snapshots{index}")));
        await machine.RestoreAsync(CancellationToken.None);
        var options = new WriteAheadLog.Options { Location = Path.Combine(folder, $"log{index}") };
        var configuration = new RaftCluster.TcpConfiguration(IPEndPoint.Parse(peers[index]))
        {
            ColdStart = false,
            ConfigurationStorage = null,
            LowerElectionTimeout = 1000,
            UpperElectionTimeout = 2000,
            TransmissionBlockSize = 64 * 1024,
        };
        var members = ((InMemoryClusterConfigurationStorage<EndPoint>)configuration.ConfigurationStorage!)
            .CreateInitialConfigurationBuilder();
        Array.ForEach(peers, peer => members.Add(IPEndPoint.Parse(peer)));
        members.Build();
        machine.cluster = new RaftCluster(configuration) { AuditTrail = new WriteAheadLog(options, machine) };
        await machine.cluster.StartAsync(CancellationToken.None);
        await machine.cluster.WaitForLeaderAsync(TimeSpan.FromMinutes(1));
        return machine;
    }

    public async Task TransferAsync(Transfer transfer) =>
        await cluster.ReplicateAsync(new ReadOnlyMemory<byte>(JsonSerializer.SerializeToUtf8Bytes(transfer)));

    protected override ValueTask<bool> ApplyAsync(LogEntry entry, CancellationToken token)
    {
        if (!entry.IsConfiguration && entry.TryGetPayload(out var payload) && !payload.IsEmpty)
            ledger.Apply(JsonSerializer.Deserialize<Transfer>(payload.ToArray())!, default);
        return new(entry.Index % SnapshotEntries == 0);
    }

    protected override ValueTask PersistAsync(IAsyncBinaryWriter writer, CancellationToken token) =>
        writer.Invoke(JsonSerializer.SerializeToUtf8Bytes(ledger), token);

    protected override async ValueTask RestoreAsync(FileInfo snapshotFile, CancellationToken token) =>
        ledger = JsonSerializer.Deserialize<Ledger>(await File.ReadAllBytesAsync(snapshotFile.FullName, token))!;
}
