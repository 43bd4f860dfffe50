using System.Collections.Immutable;
using System.Text;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;

namespace Lutra.Keyspace.Layout;

/// <summary>
/// The encoding of users and roles in the tables. Settings: u8 1, u8 1 if authentication is enabled, varint auth revision. A user: u8 1, u8
/// 1 if it has no password, hash, varint count of roles, name of each role. A role: u8 1, varint count of permissions, each u8 kind (0
/// read, 1 write, 2 both), u8 1 if an end follows, key, end. A deleted user or role: u8 2. Byte strings are a varint length and the bytes.
/// </summary>
internal static class AuthRecords
{
    public const byte There = 1, Gone = 2;

    // A user, followed by its varint number of sign-outs.
    private const byte WithSignOuts = 3;

    // Two bytes, and a byte string of one byte.
    private const int PermissionBytesMin = 4, NameBytesMin = 2;

    private static readonly UTF8Encoding StrictUtf8 = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    public static ReadOnlySpan<byte> GoneRecord => [Gone];

    public static bool IsGone(ReadOnlySpan<byte> value) => value is [Gone];

    public static byte[] KeyOf(byte space, string name) => [space, .. StrictUtf8.GetBytes(name)];

    /// <summary>Throws <see cref="FormatException"/> for invalid bytes, like the other methods.</summary>
    public static string NameOf(ReadOnlySpan<byte> tableKey)
    {
        var name = ReadText(tableKey[1..]);
        return AccountRules.IsName(name) ? name : throw new FormatException("a user or role name is empty or too long");
    }

    public static void WriteSum(ByteWriter target, bool isEnabled, ulong revision)
    {
        target.Byte(There);
        target.Byte(isEnabled ? (byte)1 : (byte)0);
        target.Varint(revision);
    }

    public static (bool IsEnabled, ulong Revision) ReadSum(ReadOnlyMemory<byte> bytes)
    {
        var source = new ByteReader(bytes);
        Expect(source.Byte() == There, "unsupported format of the auth state record");
        var enabled = source.Byte();
        Expect(enabled <= 1, "invalid authentication-enabled flag");
        var revision = source.Varint();
        Expect(revision >= 1, "the auth revision must be at least 1");
        source.ExpectEnd();
        return (enabled == 1, revision);
    }

    public static void Write(ByteWriter target, UserAccount user)
    {
        target.Byte(user.SignOuts > 0 ? WithSignOuts : There);
        target.Byte(user.NoPassword ? (byte)1 : (byte)0);
        target.Bytes(Encoding.ASCII.GetBytes(user.PasswordHash));
        WriteNames(target, user.Roles);
        if (user.SignOuts > 0)
            target.Varint(user.SignOuts);
    }

    /// <summary>Null if the user was deleted.</summary>
    public static UserAccount? ReadUser(string name, ReadOnlyMemory<byte> bytes)
    {
        if (IsGone(bytes.Span))
            return null;
        var source = new ByteReader(bytes);
        var layout = source.Byte();
        Expect(layout is There or WithSignOuts, "unsupported format of a user record");
        var noPassword = source.Byte();
        Expect(noPassword <= 1, "a user record has unknown flags");
        var hash = Encoding.ASCII.GetString(source.Bytes().Span);
        Expect(AccountRules.IsHash(hash) || hash.Length == 0, "a user record has an invalid bcrypt hash");
        var roles = ReadNames(ref source, KeyspaceLimits.RolesOfUserMax);
        for (var at = 1; at < roles.Length; at++)
            Expect(NameOrder.Instance.Compare(roles[at - 1], roles[at]) < 0, "a user's roles are not in order");
        var signOuts = layout == WithSignOuts ? source.Varint() : 0;
        Expect(layout == There || signOuts > 0, "a user record counts no sign-out");
        source.ExpectEnd();
        return new UserAccount(name, hash, noPassword == 1, roles) { SignOuts = signOuts };
    }

    public static void WriteNames(ByteWriter target, ImmutableArray<string> names)
    {
        target.Varint((ulong)names.Length);
        foreach (var name in names)
            target.Bytes(StrictUtf8.GetBytes(name));
    }

    public static ImmutableArray<string> ReadNames(ref ByteReader source, int countMax)
    {
        var names = ImmutableArray.CreateBuilder<string>(source.Count(NameBytesMin, countMax));
        while (names.Count < names.Capacity)
            names.Add(ReadName(ref source));
        return names.MoveToImmutable();
    }

    public static string ReadName(ref ByteReader source) =>
        ReadText(source.Bytes().Span) is var name && AccountRules.IsName(name) ? name : throw new FormatException("a name is invalid");

    /// <summary>The record of a user, role or issuer, or of its deletion.</summary>
    public static byte[] Encode<T>(T? account, Action<ByteWriter, T> write)
        where T : class
    {
        if (account is null)
            return [Gone];
        var record = new ByteWriter();
        write(record, account);
        return record.Detach();
    }

    public static void Write(ByteWriter target, RoleAccount role)
    {
        target.Byte(There);
        target.Varint((ulong)role.Permissions.Length);
        foreach (var permission in role.Permissions)
            WritePermission(target, permission);
    }

    /// <summary>Null if the role was deleted.</summary>
    public static RoleAccount? ReadRole(string name, ReadOnlyMemory<byte> bytes)
    {
        if (IsGone(bytes.Span))
            return null;
        var source = new ByteReader(bytes);
        Expect(source.Byte() == There, "unsupported format of a role record");
        var permissions = ImmutableArray.CreateBuilder<Permission>(source.Count(PermissionBytesMin));
        Expect(permissions.Capacity <= KeyspaceLimits.PermissionsOfRoleMax, "a role has too many permissions");
        for (var left = permissions.Capacity; left > 0; left--)
        {
            var permission = ReadPermission(ref source, copies: true);
            Expect(AccountRules.CheckPermission(permission) is null, "a role has a permission with an invalid key range");
            Expect(
                permissions.Count == 0 || AccountRules.Compare(permissions[^1].Range, permission.Range) < 0,
                "a role's permissions are not in order");
            permissions.Add(permission);
        }

        source.ExpectEnd();
        return new RoleAccount(name, permissions.MoveToImmutable());
    }

    public static void WritePermission(ByteWriter target, Permission permission)
    {
        target.Byte((byte)permission.Kind);
        WriteRange(target, permission.Range);
    }

    public static Permission ReadPermission(ref ByteReader source, bool copies)
    {
        var kind = source.Byte();
        Expect(kind <= (byte)PermissionKind.ReadWrite, "unknown permission type");
        return new Permission((PermissionKind)kind, ReadRange(ref source, copies));
    }

    public static void WriteRange(ByteWriter target, KeyRange range)
    {
        target.Byte(range.IsSingleKey ? (byte)0 : (byte)1);
        target.Bytes(range.From.Span);
        if (range.End is { } end)
            target.Bytes(end.Span);
    }

    /// <param name="copies">Copy the bytes, because the source will be reused.</param>
    public static KeyRange ReadRange(ref ByteReader source, bool copies)
    {
        var hasEnd = source.Byte();
        Expect(hasEnd <= 1, "a key range has unknown flags");
        var from = source.Bytes();

        // A bare null would be converted to an empty end, which means the end of the store.
        ReadOnlyMemory<byte>? end = hasEnd == 1 ? source.Bytes() : (ReadOnlyMemory<byte>?)null;
        return copies ? Copy(new KeyRange(from, end)) : new KeyRange(from, end);
    }

    public static KeyRange Copy(KeyRange range) => range.End is { } end
        ? new KeyRange(range.From.ToArray(), end.ToArray())
        : KeyRange.Single(range.From.ToArray());

    public static string ReadText(ReadOnlySpan<byte> bytes)
    {
        try
        {
            return StrictUtf8.GetString(bytes);
        }
        catch (DecoderFallbackException exception)
        {
            throw new FormatException("a name is not UTF-8", exception);
        }
    }

    public static byte[] ToBytes(string text) => StrictUtf8.GetBytes(text);

    private static void Expect(bool holds, string fault)
    {
        if (!holds)
            throw new FormatException(fault);
    }
}
