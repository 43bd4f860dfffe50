using System.Collections.Immutable;
using Lutra.Keyspace.Model;
using Lutra.Server.Etcd.Wire;

namespace Lutra.Server.Etcd.Kv;

/// <summary>Reads <c>TxnRequest</c>.</summary>
internal static class TxnProto
{
    /// <summary>
    /// Does not validate; see <see cref="KvValidation"/>. An empty operation becomes null. Of a transaction that is too long or too deep it
    /// reads only enough for the validation to refuse it, or up to an earlier error.
    /// </summary>
    /// <param name="isSerializable">Whether it has operations, and all of them are serializable ranges.</param>
    public static TransactionOperation Read(ReadOnlyMemory<byte> message, int operationsMax, out bool isSerializable)
    {
        isSerializable = true;
        var transaction = Read(message, operationsMax, depth: 0, ref isSerializable);
        isSerializable &= transaction.Then.Length + transaction.Else.Length > 0;
        return transaction;
    }

    private static TransactionOperation Read(ReadOnlyMemory<byte> message, int operationsMax, int depth, ref bool isSerializable)
    {
        // Its parent is too deep already.
        if (depth > KeyspaceLimits.TransactionDepthMax)
            return new TransactionOperation([], [], []);
        var compares = ImmutableArray.CreateBuilder<Compare>();
        var success = ImmutableArray.CreateBuilder<Operation>();
        var failure = ImmutableArray.CreateBuilder<Operation>();
        var source = new ProtoReader(message);
        while (source.Next(out var type) is > 0 and var field)
        {
            switch (field)
            {
                case 1 when HasRoom(compares): compares.Add(CompareProto.Read(source.Bytes(type))); break;
                case 2 when HasRoom(success):
                    success.Add(ReadOperation(source.Bytes(type), operationsMax, depth, ref isSerializable));
                    break;
                case 3 when HasRoom(failure):
                    failure.Add(ReadOperation(source.Bytes(type), operationsMax, depth, ref isSerializable));
                    break;
                default: source.Skip(type); break;
            }
        }

        return new TransactionOperation(compares.DrainToImmutable(), success.DrainToImmutable(), failure.DrainToImmutable());

        // For one more than is allowed.
        bool HasRoom<T>(ImmutableArray<T>.Builder list) => list.Count <= operationsMax;
    }

    private static Operation ReadOperation(ReadOnlyMemory<byte> message, int operationsMax, int depth, ref bool isSerializable)
    {
        Operation? operation = null;
        var isSerializableRange = false;
        var source = new ProtoReader(message);
        while (source.Next(out var type) is > 0 and var field)
        {
            switch (field)
            {
                case 1: operation = RangeProto.ReadInner(source.Bytes(type), out isSerializableRange); break;
                case 2: operation = PutProto.Read(source.Bytes(type)); break;
                case 3: operation = DeleteProto.Read(source.Bytes(type)); break;
                case 4: operation = Read(source.Bytes(type), operationsMax, depth + 1, ref isSerializable); break;
                default: source.Skip(type); break;
            }
        }

        isSerializable &= operation is RangeOperation && isSerializableRange;
        return operation!;
    }
}
