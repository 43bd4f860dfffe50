using System.Collections.Immutable;
using System.Text;
using Lutra.Keyspace.Layout;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Commands;

/// <summary>
/// The encoding of changes of users and roles: u8 kind of change, then its fields; see <c>docs/formats.md</c>. Byte strings are a varint
/// length and the bytes; ranges and permissions are as in <see cref="AuthRecords"/>.
/// </summary>
internal static class AuthCodec
{
    private enum Change : byte
    {
        Enable = 1,
        Disable = 2,
        AddUser = 3,
        DeleteUser = 4,
        SetPassword = 5,
        GrantRole = 6,
        RevokeRole = 7,
        AddRole = 8,
        DeleteRole = 9,
        GrantPermission = 10,
        RevokePermission = 11,
        GrantToken = 12,
        ReplaceAccounts = 13,
        GrantHashedToken = 14,
        ReplaceAccountsAndQuotas = 15,
    }

    public static void Write(ByteWriter target, AuthCommand command)
    {
        var (change, name) = HeaderOf(command);
        target.Byte((byte)change);
        if (name is not null)
            target.Bytes(AuthRecords.ToBytes(name));
        switch (command)
        {
            case EnableAuthCommand or DisableAuthCommand or DeleteUserCommand or AddRoleCommand or DeleteRoleCommand:
                break;
            case AddUserCommand add:
                target.Bytes(Encoding.ASCII.GetBytes(add.PasswordHash));
                target.Byte(add.NoPassword ? (byte)1 : (byte)0);
                break;
            case SetPasswordCommand set:
                target.Bytes(Encoding.ASCII.GetBytes(set.PasswordHash));
                break;
            case GrantRoleCommand grant:
                target.Bytes(AuthRecords.ToBytes(grant.Role));
                break;
            case RevokeRoleCommand revoke:
                target.Bytes(AuthRecords.ToBytes(revoke.Role));
                break;
            case GrantPermissionCommand grant:
                AuthRecords.WritePermission(target, grant.Permission);
                break;
            case RevokePermissionCommand revoke:
                AuthRecords.WriteRange(target, revoke.Range);
                break;
            case GrantTokenCommand grant:
                target.Bytes(Encoding.ASCII.GetBytes(grant.RandomPart));
                target.Varint(grant.AuthRevision);
                break;
            case ReplaceAccountsCommand replace:
                target.Varint(replace.AuthRevision);
                WriteAccounts(target, replace.Users, AuthRecords.Write);
                WriteAccounts(target, replace.Roles, AuthRecords.Write);
                WriteAccounts(target, replace.Issuers, IssuerRecord.Write);
                if (!replace.Quotas.IsEmpty)
                    WriteAccounts(target, replace.Quotas, QuotaRecord.Write);
                break;
            default:
                throw new ArgumentException($"No encoding for {command.GetType().Name}.", nameof(command));
        }
    }

    public static AuthCommand Read(ref ByteReader source)
    {
        var change = (Change)source.Byte();
        switch (change)
        {
            case Change.Enable:
                return new EnableAuthCommand();
            case Change.Disable:
                return new DisableAuthCommand();
            case Change.ReplaceAccounts:
                return ReadReplacement(ref source);
            case Change.ReplaceAccountsAndQuotas:
                var replace = ReadReplacement(ref source) with { Quotas = ReadAccounts(ref source, int.MaxValue, QuotaRecord.Read) };
                return replace.Quotas.IsEmpty ? throw new FormatException("the list of quotas is empty") : replace;
        }

        if (change is < Change.AddUser or > Change.GrantHashedToken)
            throw new FormatException($"unknown auth command {(byte)change}");
        var name = Text(ref source);
        switch (change)
        {
            case Change.AddUser:
                var hash = Ascii(ref source);
                var noPassword = source.Byte();
                return noPassword <= 1 ? new AddUserCommand(name, hash, noPassword == 1) : throw new FormatException($"flags {noPassword:x2} are unknown");
            case Change.DeleteUser:
                return new DeleteUserCommand(name);
            case Change.SetPassword:
                return new SetPasswordCommand(name, Ascii(ref source));
            case Change.GrantRole:
                return new GrantRoleCommand(name, Text(ref source));
            case Change.RevokeRole:
                return new RevokeRoleCommand(name, Text(ref source));
            case Change.AddRole:
                return new AddRoleCommand(name);
            case Change.DeleteRole:
                return new DeleteRoleCommand(name);
            case Change.GrantPermission:
                return new GrantPermissionCommand(name, AuthRecords.ReadPermission(ref source, copies: false));
            case Change.RevokePermission:
                return new RevokePermissionCommand(name, AuthRecords.ReadRange(ref source, copies: false));
            default:
                return new GrantTokenCommand(name, Ascii(ref source), source.Varint()) { IsHashed = change == Change.GrantHashedToken };
        }
    }

    public static void WriteAccounts<T>(ByteWriter target, ImmutableArray<(string Name, T? Account)> accounts, Action<ByteWriter, T> write)
        where T : class
    {
        target.Varint((ulong)accounts.Length);
        foreach (var (name, account) in accounts)
        {
            target.Bytes(AuthRecords.ToBytes(name));
            target.Bytes(AuthRecords.Encode(account, write));
        }
    }

    public static ImmutableArray<(string, T?)> ReadAccounts<T>(ref ByteReader source, int max, Func<string, ReadOnlyMemory<byte>, T?> read)
        where T : class
    {
        var accounts = ImmutableArray.CreateBuilder<(string, T?)>(source.Count(itemBytesMin: 4, max));
        while (accounts.Count < accounts.Capacity)
        {
            var name = AuthRecords.ReadName(ref source);
            accounts.Add((name, read(name, source.Bytes())));
        }

        return accounts.MoveToImmutable();
    }

    private static ReplaceAccountsCommand ReadReplacement(ref ByteReader source) => new(
        source.Varint(), ReadAccounts(ref source, int.MaxValue, AuthRecords.ReadUser),
        ReadAccounts(ref source, int.MaxValue, AuthRecords.ReadRole), ReadAccounts(ref source, int.MaxValue, IssuerRecord.Read));

    private static (Change Change, string? Name) HeaderOf(AuthCommand command) => command switch
    {
        EnableAuthCommand => (Change.Enable, null),
        DisableAuthCommand => (Change.Disable, null),
        AddUserCommand add => (Change.AddUser, add.Name),
        DeleteUserCommand delete => (Change.DeleteUser, delete.Name),
        SetPasswordCommand set => (Change.SetPassword, set.Name),
        GrantRoleCommand grant => (Change.GrantRole, grant.User),
        RevokeRoleCommand revoke => (Change.RevokeRole, revoke.User),
        AddRoleCommand add => (Change.AddRole, add.Name),
        DeleteRoleCommand delete => (Change.DeleteRole, delete.Name),
        GrantPermissionCommand grant => (Change.GrantPermission, grant.Role),
        RevokePermissionCommand revoke => (Change.RevokePermission, revoke.Role),
        GrantTokenCommand grant => (grant.IsHashed ? Change.GrantHashedToken : Change.GrantToken, grant.User),
        ReplaceAccountsCommand replace => (replace.Quotas.IsEmpty ? Change.ReplaceAccounts : Change.ReplaceAccountsAndQuotas, null),
    };

    private static string Text(ref ByteReader source) => AuthRecords.ReadText(source.Bytes().Span);

    private static string Ascii(ref ByteReader source)
    {
        var bytes = source.Bytes().Span;
        return System.Text.Ascii.IsValid(bytes) ? Encoding.ASCII.GetString(bytes) : throw new FormatException("a hash or token contains non-ASCII characters");
    }
}
