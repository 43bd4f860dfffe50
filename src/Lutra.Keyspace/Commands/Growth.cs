using Lutra.Keyspace.Following;

namespace Lutra.Keyspace.Commands;

/// <summary>
/// Commands that may enlarge the store permanently, as in etcd: puts (also in any branch of a transaction) and new leases. All others free
/// at least as much space as they take once the store is compacted.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public static class Growth
{
    public static bool Needs(Command command) =>
        command is GrantLeaseCommand or ChangesCommand || (command is WriteCommand write && Puts(write.Operation));

    private static bool Puts(Operation operation) =>
        operation is PutOperation || (operation is TransactionOperation transaction && (transaction.Then.Any(Puts) || transaction.Else.Any(Puts)));
}
