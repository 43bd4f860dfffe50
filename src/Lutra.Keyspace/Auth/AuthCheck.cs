using System.Collections.Immutable;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Model;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Auth;

/// <summary>
/// Decides whether a caller may execute a command, on the state just before it, so that an earlier revocation applies on every node. Both
/// branches of a transaction must be permitted, because the choice of the branch would reveal what the caller may not read.
/// </summary>
/// <param name="pin">Null to leave out the keys of leases, and so read no table.</param>
internal sealed class AuthCheck(AuthState auth, Func<TableView>? pin, Caller caller)
{
    public static Refusal? Check(AuthState auth, Func<TableView>? pin, in Caller caller, Command command)
    {
        if (!auth.IsEnabled || caller.Kind == CallerKind.Inside)
            return null;
        var refusal = new AuthCheck(auth, pin, caller).Check(command);
        KeyspaceCoverage.CommandDenied.HitIf(refusal is { Error: LutraError.Denied });
        KeyspaceCoverage.CommandOfOldAuthRevision.HitIf(refusal is { Error: LutraError.AuthRevisionOld });
        return refusal;
    }

    private Refusal? Check(Command command) => command switch
    {
        WriteCommand write => auth.CheckUser(caller) ?? (auth.MayAll(caller) ? null : Check(write.Operation)),
        GrantLeaseCommand => auth.CheckUser(caller),
        RevokeLeaseCommand { Term: null } revoke => auth.CheckUser(caller) ?? (auth.MayAll(caller) ? null : CheckKeysOf(revoke.Lease)),
        CompactCommand => auth.CheckRoot(caller),

        // A node proposes it after it has verified the password.
        GrantTokenCommand => null,
        AuthCommand => auth.CheckRoot(caller),

        // Only leaders propose these; clients cannot.
        SetFeatureLevelCommand or CheckpointLeasesCommand or RevokeLeaseCommand or RetiredCommand => null,
        _ => auth.CheckRoot(caller),
    };

    private Refusal? Check(Operation operation) => operation switch
    {
        PutOperation put => auth.CheckWrite(caller, KeyRange.Single(put.Key))
            ?? (put.Lease != 0 ? CheckKeysOf(put.Lease) : null)
            ?? (put.ReturnPrevious ? auth.CheckRead(caller, KeyRange.Single(put.Key)) : null),
        DeleteOperation delete => auth.CheckWrite(caller, delete.Range) ?? (delete.ReturnPrevious ? auth.CheckRead(caller, delete.Range) : null),
        RangeOperation range => auth.CheckRead(caller, range.Range),
        TransactionOperation transaction => CheckCompares(transaction.Compares) ?? CheckAll(transaction.Then) ?? CheckAll(transaction.Else),
        _ => auth.CheckRoot(caller),
    };

    private Refusal? CheckCompares(ImmutableArray<Compare> compares)
    {
        foreach (var compare in compares)
        {
            if (auth.CheckRead(caller, compare.Range) is { } refusal)
                return refusal;
        }

        return null;
    }

    private Refusal? CheckAll(ImmutableArray<Operation> operations)
    {
        foreach (var operation in operations)
        {
            if (Check(operation) is { } refusal)
                return refusal;
        }

        return null;
    }

    // Attaching a key to a lease or ending the lease affects all its keys, so the caller needs permission for all of them.
    private Refusal? CheckKeysOf(long lease)
    {
        using var view = pin?.Invoke();
        return view is null ? null : auth.CheckLeaseKeys(caller, view, lease);
    }
}
