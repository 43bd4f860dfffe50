using Lutra.Abstractions.Keys;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;

namespace Lutra.Server.Rest.Users;

/// <summary>A state as the access file that would not change it.</summary>
internal static class AccountExport
{
    public static AccountsBody Of(AuthState state, bool withHashes) => new(
        [.. state.Roles.Values.Select(role => new RoleEntry(role.Name, [.. role.Permissions.Select(EntryOf)]))],
        [.. state.Users.Values.Select(user => EntryOf(user, withHashes))],
        [.. state.Issuers.Values.Select(issuer => EntryOf(issuer.Name, issuer.Settings))],
        [.. state.Issuers.Values.SelectMany(issuer => issuer.Bindings, EntryOf)],

        // Earlier releases refuse a file with this field.
        state.Quotas.IsEmpty ? null : [.. state.Quotas.Values.Select(quota => new QuotaEntry(quota.Prefix, quota.Bytes))]);

    private static UserEntry EntryOf(UserAccount user, bool withHash) => user.NoPassword
        ? new(user.Name, NoPassword: true, Roles: [.. user.Roles])
        : new(user.Name, PasswordHash: withHash ? user.PasswordHash : null, Roles: [.. user.Roles]);

    private static IssuerEntry EntryOf(string name, IssuerSettings its) =>
        new(name, its.Url, its.Audience, its.KeysUrl, its.KeysFile, its.CaFile, its.TokenFile, its.GroupsClaim, its.SubjectClaim);

    private static BindingEntry EntryOf(Issuer issuer, Binding binding) => new(issuer.Name)
    {
        Subject = binding.Kind == BindingKind.Subject ? binding.Value : null,
        SubjectPrefix = binding.Kind == BindingKind.SubjectPrefix ? binding.Value : null,
        Group = binding.Kind == BindingKind.Group ? binding.Value : null,
        BeyondFolder = binding.Kind == BindingKind.SubjectPrefix && KeyFolder.Of(binding.Value) != binding.Value ? true : null,
        Roles = [.. binding.Roles],
    };

    private static PermissionEntry EntryOf(Permission permission) => (permission.Range, RoleRoutes.ToBody(permission)) switch
    {
        ({ IsSingleKey: true }, var body) => new(body.Kind) { Key = body.Key, KeyBase64 = body.KeyBase64 },
        var (keys, body) when keys == Permission.Everything => new(body.Kind, All: true),
        var (keys, body) when keys == KeyRange.Prefix(keys.From) && KeyFolder.Is(keys.From.Span) =>
            new(body.Kind) { Prefix = body.From, PrefixBase64 = body.FromBase64 },
        var (_, body) => new(body.Kind) { From = body.From, FromBase64 = body.FromBase64, To = body.To, ToBase64 = body.ToBase64 },
    };
}
