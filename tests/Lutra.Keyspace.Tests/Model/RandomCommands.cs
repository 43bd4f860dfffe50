using System.Collections.Immutable;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;

namespace Lutra.Keyspace.Tests.Model;

/// <summary>Draws commands with few keys, revisions and idempotency keys, so that they interact.</summary>
internal sealed class RandomCommands(Random random)
{
    private static readonly string[] Keys = ["a", "ab", "b", "b\0", "b\xff", "c", "\xff\xff"];

    public string? IdempotencyKey() => random.Next(5) == 0 ? $"key{random.Next(4)}" : null;

    public Command Command() => random.Next(20) switch
    {
        0 => new CompactCommand(new Revision(random.Next(0, 40))),
        1 => new SetFeatureLevelCommand(1),
        2 or 3 => LeaseCommand(),
        _ => new WriteCommand(Operation(depth: 0)),
    };

    public RangeOperation Range() => new(
        KeyRange(),
        random.Next(3) == 0 ? random.Next(1, 4) : 0,
        random.Next(2) == 0 ? default : new Revision(random.Next(0, 45)),
        (SortTarget)(random.Next(2) * random.Next(5)),
        random.Next(4) == 0,
        random.Next(4) == 0,
        random.Next(8) == 0,
        Bound(),
        Bound(),
        Bound(),
        Bound());

    // The fixture's entries have term 1. Commands for another term have no effect.
    private Command LeaseCommand() => random.Next(6) switch
    {
        0 => new RevokeLeaseCommand(Lease(), random.Next(4) switch { 0 => 1, 1 => 2, _ => null }),
        1 => new CheckpointLeasesCommand((ulong)random.Next(1, 3), [new(Lease(), random.Next(20)), new(Lease(), random.Next(20))]),
        _ => new GrantLeaseCommand(Lease(), random.Next(1, 30)) { IsBound = random.Next(2) == 0 },
    };

    private long Lease() => random.Next(7, 10);

    private Operation Operation(int depth) => random.Next(depth < 3 ? 10 : 7) switch
    {
        0 or 1 or 2 or 3 => Put(),
        4 or 5 => new DeleteOperation(KeyRange(), random.Next(2) == 0),
        6 => Range(),
        _ => new TransactionOperation(
            [.. Enumerable.Range(0, random.Next(3)).Select(_ => Compare())], Branch(depth + 1), Branch(depth + 1)),
    };

    private ImmutableArray<Operation> Branch(int depth) => [.. Enumerable.Range(0, random.Next(4)).Select(_ => Operation(depth))];

    private PutOperation Put()
    {
        var ignoreValue = random.Next(8) == 0;
        return new PutOperation(
            Text.Bytes(Key()), Text.Bytes(ignoreValue ? "" : Value()), random.Next(4) == 0 ? Lease() : 0, random.Next(2) == 0, ignoreValue, random.Next(10) == 0);
    }

    private Compare Compare()
    {
        var target = (CompareTarget)random.Next(5);
        var result = (CompareResult)random.Next(4);
        return target == CompareTarget.Value
            ? new Compare(KeyRange(), target, result, Value: Text.Bytes(Value()))
            : new Compare(KeyRange(), target, result, random.Next(10));
    }

    private KeyRange KeyRange() => random.Next(4) switch
    {
        0 => Lutra.KeyRange.Prefix(Text.Bytes(Key()[..1])),
        1 => Text.Range(random.Next(4) == 0 ? "" : Key(), random.Next(3) == 0 ? "" : Key()),
        _ => Text.Key(Key()),
    };

    private Revision Bound() => random.Next(6) == 0 ? new Revision(random.Next(1, 30)) : default;

    private string Key() => Keys[random.Next(Keys.Length)];

    // The last two are long enough to be compressed.
    private string Value() => random.Next(6) is var number && number < 4 ? $"v{number}" : $"v{number}".PadRight(EncodedValue.CompressedLengthMin, '.');
}
