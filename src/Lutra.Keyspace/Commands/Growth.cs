namespace Lutra.Keyspace.Commands;

/// <summary>
/// Commands that may enlarge the store permanently, as in etcd: puts (also in any branch of a transaction) and new leases. All others free
/// at least as much space as they take once the store is compacted.
/// </summary>
internal static class Growth
{
    public static bool Needs(Command command) => CommandTraits.Of(command).Grows;
}
