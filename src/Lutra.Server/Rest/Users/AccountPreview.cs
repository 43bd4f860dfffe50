using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Lutra.Keyspace.Auth;
using Lutra.Server.Text;

namespace Lutra.Server.Rest.Users;

/// <summary>Describes the difference between two states, for people and without secrets.</summary>
internal static class AccountPreview
{
    public static AppliedAccounts Of(AuthState before, AuthState after, AccountsBody file)
    {
        var old = Describe(AccountExport.Of(before, withHashes: true), before).ToDictionary();
        var next = Describe(AccountExport.Of(after, withHashes: true), before).ToDictionary();
        var listed = Describe(file, before).Select(each => each.Name).ToList();
        AccountChange[] changes =
        [
            .. next.Keys.Union(old.Keys)
                .Select(name => new AccountChange(name, old.GetValueOrDefault(name), next.GetValueOrDefault(name)))
                .Where(change => change.Before != change.After),
        ];
        var unlisted = next.Keys.Except([.. listed, $"user {AuthState.Root}", $"role {AuthState.Root}"]).ToArray();
        var trustDomains = after.Issuers.Values.Where(issuer => issuer.HasTrustDomain).Select(issuer => $"issuer {issuer.Name}");
        string[] warnings =
        [
            .. unlisted.Intersect(trustDomains)
                .Select(name => $"The {name} is never deleted, because its certificates would then log in by their common names."),
        ];
        return new AppliedAccounts(
            before.Revision, Applied: false, listed.Except(changes.Select(change => change.Name)).Count(), changes,
            [.. unlisted.Except(trustDomains)])
        {
            Warnings = warnings is [] ? null : warnings,
        };
    }

    public static string NameOf(BindingEntry binding) => Fields(binding with { BeyondFolder = null }, AccountsJson.Lenient.BindingEntry);

    private static IEnumerable<(string Name, string Text)> Describe(AccountsBody accounts, AuthState before)
    {
        foreach (var role in accounts.Roles ?? [])
        {
            var permissions = role.Permissions?.Select(permission => Fields(permission, AccountsJson.Lenient.PermissionEntry));
            yield return ($"role {Word(role.Name)}", $"[{string.Join(", ", permissions ?? [])}]");
        }

        foreach (var user in accounts.Users ?? [])
        {
            var isSame = before.Users.GetValueOrDefault(user.Name)?.PasswordHash == user.PasswordHash;
            var password = user.PasswordHash switch { null => "no", "" => "disabled", _ => isSame ? "current" : "new" };
            yield return ($"user {Word(user.Name)}", $"{Roles(user.Roles)}, {password} password");
        }

        foreach (var issuer in accounts.Issuers ?? [])
            yield return ($"issuer {issuer.Name}", Fields(issuer, AccountsJson.Lenient.IssuerEntry).Split(' ', 2)[1]);
        foreach (var binding in accounts.Bindings ?? [])
            yield return ($"binding {NameOf(binding)}", Roles(binding.Roles));
        foreach (var quota in accounts.Quotas ?? [])
            yield return ($"quota {Word(quota.Prefix)}", $"{quota.Bytes} bytes ({Figures.Size(quota.Bytes)})");
    }

    private static string Roles(string[]? roles) => $"roles [{string.Join(", ", (roles ?? []).Select(Word))}]";

    // Such as "read prefix=shop/": the first field needs no name, and lists are left out.
    private static string Fields<T>(T entry, JsonTypeInfo<T> shape) => string.Join(
        ' ',
        JsonSerializer.SerializeToNode(entry, shape)!.AsObject()
            .Where(field => field.Value!.GetValueKind() != JsonValueKind.Array)
            .Select((field, at) => (at == 0 ? "" : $"{field.Key}=") + Word(field.Value!.ToString())));

    // Different accounts must have different descriptions.
    private static string Word(string text) => text.Any(letter => letter is ' ' or ',' or '"' || char.IsControl(letter))
        ? JsonSerializer.Serialize(text, AccountsJson.Lenient.String)
        : text;
}
