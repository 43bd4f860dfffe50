using System.Collections.Immutable;
using System.Text;
using System.Text.RegularExpressions;
using System.Text.Unicode;

namespace Lutra.Keyspace.Model;

/// <summary>What makes names, password hashes and permissions valid, in commands and in the tables.</summary>
internal static partial class AccountRules
{
    /// <summary>The name of the user and of the role that may do everything.</summary>
    public const string Root = "root";

    /// <summary>The bcrypt format: a cost of two digits, then 53 letters of bcrypt's base64.</summary>
    [GeneratedRegex(@"\A\$2[aby]\$(0[4-9]|[12][0-9]|3[01])\$[./A-Za-z0-9]{53}\z", RegexOptions.CultureInvariant)]
    private static partial Regex Hash { get; }

    /// <summary>Whether the text is a valid name of a user or role.</summary>
    public static bool IsName(string name) => CheckName("user", name) is null;

    /// <summary>Whether the text is a bcrypt hash: <c>$2a$10$</c>, 22 letters of salt, 31 of hash.</summary>
    public static bool IsHash(string text) => Hash.IsMatch(text);

    public static bool AreRoles(ImmutableArray<string> roles) => roles.Length <= KeyspaceLimits.RolesOfUserMax && roles.All(IsName);

    public static Refusal? Check(UserAccount user)
    {
        if (user.PasswordHash.Length > 0 && !IsHash(user.PasswordHash))
            return Invalid($"The password hash of user {user.Name} is not a valid bcrypt hash.");
        return AreRoles(user.Roles)
            ? CheckName("user", user.Name)
            : Invalid($"User {user.Name} can have at most {KeyspaceLimits.RolesOfUserMax} roles, each with a valid name.");
    }

    public static Refusal? Check(RoleAccount role)
    {
        if (role.Permissions.Select(CheckPermission).FirstOrDefault(refusal => refusal is not null) is { } invalid)
            return Invalid($"Role {role.Name}: {invalid.Message}");
        return role.Permissions.Length <= KeyspaceLimits.PermissionsOfRoleMax
            ? CheckName("role", role.Name)
            : Invalid($"Role {role.Name} can have at most {KeyspaceLimits.PermissionsOfRoleMax} permissions.");
    }

    /// <summary>Like etcd: a range begins with a nonempty key and ends after it.</summary>
    public static Refusal? CheckPermission(Permission permission)
    {
        if (permission.Kind is < PermissionKind.Read or > PermissionKind.ReadWrite)
            return Invalid($"The permission type must be read, write or readwrite, not {(int)permission.Kind}.");
        var range = permission.Range;
        if (range.From.IsEmpty)
            return new Refusal(LutraError.AuthChangeRefused, "The start key of a permission must not be empty.");
        if (range.End is { IsEmpty: false } end && end.Span.SequenceCompareTo(range.From.Span) <= 0)
            return new Refusal(LutraError.AuthChangeRefused, "The range end of a permission must be greater than its start key.");
        return CheckLengths(range);
    }

    /// <summary>The order of a role's ranges: by key, then by the end as etcd writes it.</summary>
    public static int Compare(KeyRange left, KeyRange right)
    {
        var byKey = left.From.Span.SequenceCompareTo(right.From.Span);
        return byKey != 0 ? byKey : EndOf(left).SequenceCompareTo(EndOf(right));
    }

    // etcd writes a single key without an end, and the end of the store as one zero byte, which can end no other range.
    private static ReadOnlySpan<byte> EndOf(KeyRange range) => range.End is not { } end ? [] : end.IsEmpty ? [0] : end.Span;

    public static Refusal? CheckLengths(KeyRange range) =>
        range.From.Length <= KeyspaceLimits.KeyBytesMax && range.End is not { Length: > KeyspaceLimits.KeyBytesMax }
            ? null
            : new Refusal(LutraError.TooLarge, $"A key can have at most {KeyspaceLimits.KeyBytesMax} bytes.");

    public static Refusal? CheckName(string what, string name)
    {
        if (name.Length == 0)
            return Invalid($"The {what} name must not be empty.");
        if (name.Length > KeyspaceLimits.AuthNameBytesMax || Encoding.UTF8.GetByteCount(name) > KeyspaceLimits.AuthNameBytesMax)
            return new Refusal(LutraError.TooLarge, $"The name of a {what} can have at most {KeyspaceLimits.AuthNameBytesMax} bytes.");
        return Utf16.IsValid(name) ? null : Invalid($"The {what} name is not valid Unicode.");
    }

    public static Refusal Invalid(string message) => new(LutraError.InvalidArgument, message);
}
