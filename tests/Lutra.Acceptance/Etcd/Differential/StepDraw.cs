using Google.Protobuf;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Differential;

/// <summary>
/// Draws a sequence from a seed: mostly sensible requests over few keys, so that they interact, and some that no client should send.
/// </summary>
internal sealed class StepDraw
{
    private const string Leases = "/etcdserverpb.Lease/";

    // Each store has its own limit for the size of JSON messages.
    private const int JsonBytesMax = 1024 * 1024;

    private readonly Random random;
    private readonly KeyDraw keys;
    private readonly MembersDraw members;
    private readonly UsersDraw users;
    private readonly List<long> leases = [];
    private int chosenLeases;
    private bool leavesData;

    public StepDraw(int seed)
    {
        random = new Random(seed);
        keys = new KeyDraw(seed);
        members = new MembersDraw(seed);
        users = new UsersDraw(seed, keys);
    }

    public IReadOnlyList<Step> Sequence(int steps)
    {
        var sequence = new List<Step>();
        while (sequence.Count < steps)
        {
            switch (random.Next(100))
            {
                case < 58: sequence.Add(MaybeAsJson(keys.Call(leases))); break;
                case < 60: sequence.AddRange(Rare()); break;
                case < 64: sequence.Add(Compaction()); break;
                case < 72: sequence.AddRange(Grant()); break;
                case < 76: sequence.Add(MaybeAsJson(Call(Leases + "LeaseRevoke", new V3.LeaseRevokeRequest { ID = keys.Lease(leases) }))); break;
                case < 80: sequence.Add(MaybeAsJson(Call(Leases + "LeaseTimeToLive", new V3.LeaseTimeToLiveRequest { ID = keys.Lease(leases), Keys = random.Next(2) == 0 }))); break;
                case < 82: sequence.Add(MaybeAsJson(Call(Leases + "LeaseLeases", new V3.LeaseLeasesRequest()))); break;
                case < 85: sequence.Add(new KeepAliveStep([.. Enumerable.Range(0, random.Next(1, 4)).Select(_ => keys.Lease(leases))])); break;
                case < 92: sequence.Add(Watch()); break;
                case < 96: sequence.Add(MaybeAsJson(Maintenance())); break;
                default: sequence.Add(MaybeAsJson(Cluster())); break;
            }
        }

        return sequence;
    }

    private IEnumerable<Step> Rare()
    {
        switch (random.Next(10))
        {
            case < 4:
                return [users.Users(leases)];
            case < 9:
                return [members.Learner()];
            default:
                CallStep[] large = [.. keys.Large()];
                var watch = WatchCreate();
                (watch.Fragment, watch.PrevKv) = (random.Next(4) != 0, true);
                return random.Next(2) == 0 ? [new WatchStep([watch], large)] : [.. large, new WatchStep([watch], [])];
        }
    }

    private CallStep MaybeAsJson(CallStep call) =>
        random.Next(6) == 0 && GatewayClient.Serves(call.Path) && call.Request.CalculateSize() < JsonBytesMax ? call with { ThroughGateway = true } : call;

    private CallStep Compaction() => Call(
        "/etcdserverpb.KV/Compact", new V3.CompactionRequest { Revision = keys.Revision(), Physical = !(leavesData |= random.Next(4) != 0) });

    private IEnumerable<Step> Grant()
    {
        var id = random.Next(10) switch
        {
            < 2 => 0,
            < 8 => random.NextInt64(1, 8),
            8 => -random.NextInt64(1, 4),
            _ => long.MaxValue - random.Next(2),
        };
        var symbol = id == 0 ? Places.ChosenLease(chosenLeases++) : 0;
        var lasting = id == 0 ? symbol : id;

        // A lease that expires during the sequence would do so at different times, so it is revoked at once.
        var isShort = random.Next(6) == 0;
        var ttl = isShort ? random.NextInt64(-2, 4) : random.Next(12) == 0 ? 9_000_000_000 + random.Next(-1, 2) : random.NextInt64(600, 9000);
        yield return new CallStep(Leases + "LeaseGrant", new V3.LeaseGrantRequest { ID = id, TTL = ttl }, symbol);
        if (isShort)
            yield return Call(Leases + "LeaseRevoke", new V3.LeaseRevokeRequest { ID = lasting });
        else
            leases.Add(lasting);
    }

    private WatchStep Watch()
    {
        var creates = Enumerable.Range(0, random.Next(1, 4)).Select(_ => WatchCreate()).ToArray();

        // Nobody can tell how long a watch keeps its id after its start revision was compacted.
        if (creates.Select(create => create.WatchId).Where(id => id != 0) is var given && given.Distinct().Count() < given.Count())
        {
            foreach (var create in creates)
                create.StartRevision = 0;
        }

        var meanwhile = random.Next(2) == 0 ? [] : Enumerable.Range(0, random.Next(1, 4)).Select(_ => keys.Write(leases)).ToArray();
        return new WatchStep(creates, meanwhile) { AsksProgress = random.Next(3) == 0 };
    }

    private V3.WatchCreateRequest WatchCreate()
    {
        // A watch with an invalid range is refused, with special ids.
        var (key, end) = keys.Range();
        if (key.Length > LutraLimits.KeySizeBytesMax || end.Length > LutraLimits.KeySizeBytesMax)
            (key, end) = (ByteString.CopyFromUtf8("a"), ByteString.Empty);
        var create = new V3.WatchCreateRequest
        {
            Key = key,
            RangeEnd = end,
            StartRevision = random.Next(8) == 0 ? -random.Next(3) : keys.Revision(),
            PrevKv = random.Next(2) == 0,
            ProgressNotify = random.Next(4) == 0,
            Fragment = random.Next(4) == 0,
            WatchId = random.Next(4) == 0 ? random.Next(-4, 4) * 2 : 0,
        };
        if (random.Next(5) == 0)
            create.Filters.Add((V3.WatchCreateRequest.Types.FilterType)random.Next(2));
        return create;
    }

    private CallStep Maintenance()
    {
        const string service = "/etcdserverpb.Maintenance/";
        return random.Next(7) switch
        {
            0 => Call(service + "Status", new V3.StatusRequest()),
            1 => Call(service + "Alarm", new V3.AlarmRequest { Alarm = (V3.AlarmType)random.Next(3) }),
            2 => Call(service + "Hash", new V3.HashRequest()),
            3 => Call(service + "MoveLeader", new V3.MoveLeaderRequest { TargetID = (ulong)random.NextInt64(3) }),
            4 => Call(service + "Defragment", new V3.DefragmentRequest()),

            // The hash includes lease ids and, in etcd, if no key is alive, what a background compaction has not removed yet.
            _ when chosenLeases > 0 || leavesData => Call(service + "Status", new V3.StatusRequest()),
            _ => Call(service + "HashKV", new V3.HashKVRequest { Revision = keys.Revision() }),
        };
    }

    private CallStep Cluster()
    {
        const string service = "/etcdserverpb.Cluster/";
        string[] urls = random.Next(8) switch
        {
            0 => [],
            1 => ["localhost:7"],
            2 => ["ftp://localhost:7"],
            3 => ["http://localhost"],
            4 => ["http://localhost:7/path"],
            5 => ["not a url"],
            6 => [""],
            _ => ["http://localhost:7", "http://"],
        };
        var none = (ulong)random.NextInt64(1, 100);
        return random.Next(6) switch
        {
            0 => Call(service + "MemberAdd", new V3.MemberAddRequest { PeerURLs = { urls }, IsLearner = random.Next(2) == 0 }),
            1 => Call(service + "MemberRemove", new V3.MemberRemoveRequest { ID = none }),
            2 => Call(service + "MemberUpdate", new V3.MemberUpdateRequest { ID = none, PeerURLs = { "http://localhost:7" } }),
            3 => Call(service + "MemberPromote", new V3.MemberPromoteRequest { ID = none }),
            4 => Call("/etcdserverpb.Nothing/Nothing", new V3.MemberListRequest()),
            _ => Call(service + "MemberList", new V3.MemberListRequest { Linearizable = random.Next(2) == 0 }),
        };
    }

    private static CallStep Call(string path, IMessage request) => new(path, request);
}
