using Google.Protobuf;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Acceptance.Etcd.Differential;

/// <summary>Draws requests to the KV service.</summary>
internal sealed class KeyDraw(int seed)
{
    private const string Service = "/etcdserverpb.KV/";
    private const int RequestBytesMax = 1_572_864;

    private const int KeyBytesMax = 64 * 1024;

    // At most twelve: up to that number etcd's sort keeps equal elements in key order.
    private readonly ByteString[] keys =
    [
        .. new[] { "a", "b", "ab", "aa", "abc", "b/", "c" }.Select(ByteString.CopyFromUtf8),
        ByteString.CopyFrom(0), ByteString.CopyFrom(0, 0), ByteString.CopyFrom(0xff), ByteString.CopyFrom(0xff, 0xff), Filled('k', (seed & 63) switch { 0 or 32 => KeyBytesMax, 16 => KeyBytesMax + 1, _ => 300 }),
    ];

    private readonly Random random = new(~seed);

    // About as many revisions as the sequence has made so far.
    private int made;

    public CallStep Call(IReadOnlyList<long> leases) => random.Next(100) switch
    {
        < 40 => new CallStep(Service + "Range", RangeRequest(mayBeWrong: true)),
        < 75 => Write(leases),
        _ => new CallStep(Service + "Txn", Transaction(leases, depth: 0)),
    };

    public CallStep Write(IReadOnlyList<long> leases)
    {
        made++;
        return random.Next(3) == 0
            ? new CallStep(Service + "DeleteRange", Delete())
            : new CallStep(Service + "Put", Put(leases));
    }

    /// <summary>
    /// More events than fit into one response of a watch. Written twice, so that the second time there are previous values.
    /// </summary>
    public IEnumerable<CallStep> Large()
    {
        var several = new V3.TxnRequest();
        for (var number = 0; number < 3; number++)
            several.Success.Add(new V3.RequestOp { RequestPut = new V3.PutRequest { Key = keys[number], Value = Filled('l', 300_000 + random.Next(200_000)) } });
        made += 3;
        return [new CallStep(Service + "Txn", several), new CallStep(Service + "Txn", several), new CallStep(Service + "DeleteRange", All())];
    }

    /// <summary>Usually one that exists or nearly exists.</summary>
    public long Revision() => random.Next(12) switch
    {
        0 => 0,
        1 => random.NextInt64(-3, 3),
        2 => Places.Revision(random.Next(-3, 2)),
        3 => long.MaxValue - random.Next(2),
        4 => Places.Revision(made + random.Next(3)),
        _ => Places.Revision(random.Next(made + 2)),
    };

    public (ByteString Key, ByteString End) Range() => random.Next(8) switch
    {
        0 or 1 or 2 => (Key(), ByteString.Empty),
        3 or 4 => (Key(), ByteString.CopyFrom(0)),
        5 => (ByteString.CopyFrom(0), ByteString.CopyFrom(0)),
        6 => (Key(), Key()),
        _ => (ByteString.CopyFromUtf8("a"), ByteString.CopyFromUtf8("b")),
    };

    public long Lease(IReadOnlyList<long> leases) => random.Next(10) switch
    {
        < 7 when leases.Count > 0 => leases[random.Next(leases.Count)],
        8 => random.NextInt64(-4, 9),
        9 => long.MinValue,
        _ => random.NextInt64(1, 8),
    };

    private ByteString Key() => random.Next(40) == 0 ? ByteString.Empty : keys[random.Next(keys.Length)];

    private ByteString Value() => random.Next(400) switch
    {
        // Clearly above or below etcd's limit, because the size of etcd's own header varies.
        0 => Filled('v', RequestBytesMax + (random.Next(2) == 0 ? random.Next(2000) : -60_000)),
        1 => Filled('v', 2 * 1024 * 1024 + random.Next(100)),
        < 10 => Filled('v', random.Next(5000)),
        < 80 => ByteString.Empty,
        var one => ByteString.CopyFromUtf8($"v{one % 5}"),
    };

    private static ByteString Filled(char with, int bytes) => ByteString.CopyFrom([.. Enumerable.Repeat((byte)with, bytes)]);

    private static V3.DeleteRangeRequest All() => new() { Key = ByteString.CopyFrom(0), RangeEnd = ByteString.CopyFrom(0) };

    private V3.RangeRequest RangeRequest(bool mayBeWrong)
    {
        var (key, end) = Range();
        var request = new V3.RangeRequest { Key = key, RangeEnd = end, Serializable = random.Next(4) == 0, KeysOnly = random.Next(5) == 0, CountOnly = random.Next(6) == 0 };
        if (random.Next(3) == 0)
            request.Revision = Revision();
        if (random.Next(3) == 0)
            request.Limit = random.Next(-1, 6);
        if (random.Next(3) == 0)
        {
            request.SortOrder = (V3.RangeRequest.Types.SortOrder)random.Next(3);
            request.SortTarget = (V3.RangeRequest.Types.SortTarget)random.Next(5);
        }

        // With a limit and no order, etcd sorts only the keys that it fetched, the first ones and one more. Lutra sorts the whole range on
        // purpose.
        if (request.Limit > 0 && request.SortOrder == V3.RangeRequest.Types.SortOrder.None)
            request.SortTarget = V3.RangeRequest.Types.SortTarget.Key;
        if (random.Next(8) == 0)
            request.MinModRevision = Revision();
        if (random.Next(8) == 0)
            request.MaxModRevision = Revision();
        if (random.Next(8) == 0)
            request.MinCreateRevision = Revision();
        if (random.Next(8) == 0)
            request.MaxCreateRevision = Revision();

        // An invalid target crashes etcd 3.4.23.
        if (mayBeWrong && random.Next(60) == 0)
            request.SortOrder = (V3.RangeRequest.Types.SortOrder)random.Next(3, 9);
        return request;
    }

    private V3.PutRequest Put(IReadOnlyList<long> leases)
    {
        var request = new V3.PutRequest { Key = Key(), Value = Value(), PrevKv = random.Next(3) == 0, IgnoreValue = random.Next(12) == 0, IgnoreLease = random.Next(12) == 0 };
        if (request.IgnoreValue && random.Next(4) != 0)
            request.Value = ByteString.Empty;
        if (random.Next(4) == 0 && (!request.IgnoreLease || random.Next(4) == 0))
            request.Lease = Lease(leases);
        return request;
    }

    private V3.DeleteRangeRequest Delete()
    {
        var (key, end) = Range();
        return new V3.DeleteRangeRequest { Key = key, RangeEnd = end, PrevKv = random.Next(2) == 0 };
    }

    // For etcd, a delete to the end of the store never conflicts with other operations, and a put beside it that keeps the value or lease
    // crashes 3.4.23. So it is never drawn.
    private V3.DeleteRangeRequest DeleteWithin()
    {
        var request = Delete();
        if (request.RangeEnd is [0])
            request.RangeEnd = ByteString.Empty;
        return request;
    }

    private V3.TxnRequest Transaction(IReadOnlyList<long> leases, int depth)
    {
        made++;
        var request = new V3.TxnRequest();
        for (var compares = random.Next(3); compares > 0; compares--)
            request.Compare.Add(Compare(leases));
        for (var operations = random.Next(4); operations > 0; operations--)
            request.Success.Add(Operation(leases, depth));
        for (var operations = random.Next(3); operations > 0; operations--)
            request.Failure.Add(Operation(leases, depth));

        // More operations than allowed.
        if (depth == 0 && random.Next(80) == 0)
            request.Success.AddRange(Enumerable.Range(0, random.Next(126, 131)).Select(_ => new V3.RequestOp { RequestRange = new V3.RangeRequest { Key = keys[0] } }));
        return request;
    }

    private V3.RequestOp Operation(IReadOnlyList<long> leases, int depth) => random.Next(20) switch
    {
        < 7 => new V3.RequestOp { RequestPut = Put(leases) },
        < 12 => new V3.RequestOp { RequestRange = RangeRequest(mayBeWrong: false) },
        < 16 => new V3.RequestOp { RequestDeleteRange = DeleteWithin() },
        < 19 when depth < 3 => new V3.RequestOp { RequestTxn = Transaction(leases, depth + 1) },
        19 when random.Next(4) == 0 => new V3.RequestOp(),
        _ => new V3.RequestOp { RequestPut = Put(leases) },
    };

    private V3.Compare Compare(IReadOnlyList<long> leases)
    {
        var (key, end) = random.Next(3) == 0 ? Range() : (Key(), ByteString.Empty);
        var compare = new V3.Compare
        {
            Key = key,
            RangeEnd = end,
            Result = (V3.Compare.Types.CompareResult)(random.Next(40) == 0 ? 7 : random.Next(4)),
            Target = (V3.Compare.Types.CompareTarget)(random.Next(40) == 0 ? 9 : random.Next(5)),
        };

        // The order of two ids that the stores chose is random.
        if (compare.Target == V3.Compare.Types.CompareTarget.Lease && leases.Any(Places.IsChosenLease))
            compare.Result = (V3.Compare.Types.CompareResult)(random.Next(2) * 3);

        // Usually what fits the target.
        switch (random.Next(10) == 0 ? random.Next(6) : (int)compare.Target)
        {
            case 0: compare.Version = random.Next(4); break;
            case 1: compare.CreateRevision = random.Next(3) == 0 ? 0 : Revision(); break;
            case 2: compare.ModRevision = random.Next(3) == 0 ? 0 : Revision(); break;
            case 3: compare.Value = ByteString.CopyFromUtf8($"v{random.Next(5)}"); break;
            case 4: compare.Lease = random.Next(2) == 0 ? 0 : Lease(leases); break;
        }

        return compare;
    }
}
