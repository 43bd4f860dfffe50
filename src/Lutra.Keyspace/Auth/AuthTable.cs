using System.Collections.Immutable;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;
using Lutra.Storage.Tables.Reading;

namespace Lutra.Keyspace.Auth;

/// <summary>Loads and stores users and roles. All of them are kept in memory, because they are few and every request needs them.</summary>
internal static class AuthTable
{
    public static AuthState Load(TableView tables)
    {
        if (!tables.TryGet(TableKeys.Auth, ulong.MaxValue, out _, out var sum))
            return AuthState.Initial;
        var (isEnabled, revision) = AuthRecords.ReadSum(sum);
        return new AuthState(
            isEnabled, revision, Load(tables, TableKeys.Users, AuthRecords.ReadUser), Load(tables, TableKeys.Roles, AuthRecords.ReadRole),
            Load(tables, TableKeys.Issuers, IssuerRecord.Read), Load(tables, TableKeys.Quotas, QuotaRecord.Read));
    }

    /// <summary>The table entries of a state, sorted by table key, for building new tables; none if the state never changed.</summary>
    public static IEnumerable<(byte[] Key, byte[] Value)> EntriesOf(AuthState state)
    {
        if (state is { IsEnabled: false, Revision: 1, Users.Count: 0, Roles.Count: 0, Issuers.Count: 0, Quotas.Count: 0 })
            yield break;
        var value = new ByteWriter();
        AuthRecords.WriteSum(value, state.IsEnabled, state.Revision);
        yield return (TableKeys.Auth.ToArray(), value.Written.ToArray());
        foreach (var (name, user) in state.Users)
            yield return (AuthRecords.KeyOf(TableKeys.Users, name), AuthRecords.Encode(user, AuthRecords.Write));
        foreach (var (name, role) in state.Roles)
            yield return (AuthRecords.KeyOf(TableKeys.Roles, name), AuthRecords.Encode(role, AuthRecords.Write));
        foreach (var (name, issuer) in state.Issuers)
            yield return (AuthRecords.KeyOf(TableKeys.Issuers, name), AuthRecords.Encode(issuer, IssuerRecord.Write));
        foreach (var (prefix, quota) in state.Quotas)
            yield return (AuthRecords.KeyOf(TableKeys.Quotas, prefix), AuthRecords.Encode(quota, QuotaRecord.Write));
    }

    private static ImmutableSortedDictionary<string, T> Load<T>(TableView tables, byte space, Func<string, ReadOnlyMemory<byte>, T?> read)
        where T : class
    {
        var accounts = ImmutableSortedDictionary.CreateBuilder<string, T>(NameOrder.Instance);
        using var cursor = tables.OpenCursor();
        byte[] last = [];
        for (var found = cursor.Seek([space], ulong.MaxValue); found && cursor.Key[0] == space; found = cursor.Next())
        {
            // The newest version comes first; older ones are skipped.
            if (cursor.Key.SequenceEqual(last))
                continue;
            last = cursor.Key.ToArray();
            var name = AuthRecords.NameOf(last);
            if (read(name, cursor.Value) is { } account)
                accounts.Add(name, account);
        }

        return accounts.ToImmutable();
    }
}
