using System.Collections.Immutable;
using Lutra.Abstractions.Keys;
using Lutra.Abstractions.Text;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Commands;
using Lutra.Keyspace.Layout;
using Lutra.Keyspace.Model;
using Lutra.Storage.Bytes;

namespace Lutra.Server.Rest.Users;

/// <summary>Turns an access file into the command that makes a state match it.</summary>
internal sealed class AccountPlan(AuthState state, AccountsBody file, bool prunes)
{
    /// <summary>Has only the accounts that differ. Throws <see cref="LutraException"/> if the file is invalid.</summary>
    public ReplaceAccountsCommand ToCommand()
    {
        // A cluster without authentication may have nothing but quotas.
        var hasOnlyQuotas = file.Quotas is not null && state is { Users.Count: 0, Roles.Count: 0, Issuers.Count: 0 };
        if (prunes && !hasOnlyQuotas && file is { Roles: null or [], Users: null or [], Issuers: null or [] })
            throw Invalid("The file is empty, and pruning would delete every account. To do that, list only user root.");
        var users = Merge(state.Users, Unique(file.Users, "user", user => user.Name), UserOf, AuthState.Root);
        var roles = Merge(state.Roles, Unique(file.Roles, "role", role => role.Name), RoleOf, AuthState.Root);
        var issuers = Merge(state.Issuers, Unique(file.Issuers, "issuer", issuer => issuer.Name), IssuerOf, neverPruned: null);
        var quotas = Merge(
            state.Quotas, Unique(file.Quotas, "quota of", quota => quota.Prefix), quota => new PrefixQuota(quota.Prefix, quota.Bytes),
            neverPruned: null);
        foreach (var listed in Unique(file.Bindings, "binding", AccountPreview.NameOf).Values.GroupBy(binding => binding.Issuer))
        {
            var issuer = issuers.GetValueOrDefault(listed.Key) ?? throw Invalid($"The issuer {listed.Key} of a binding would not exist.");
            var bindings = listed.Select(BindingOf).UnionBy(issuer.Bindings, binding => (binding.Kind, binding.Value));
            issuers[listed.Key] = issuer with
            {
                Bindings = [.. bindings.OrderBy(binding => binding.Kind).ThenBy(binding => binding.Value, NameOrder.Instance)],
            };
        }

        KeepTrustDomains(issuers);
        var command = new ReplaceAccountsCommand(
            state.Revision, Differences(state.Users, users, AuthRecords.Write), Differences(state.Roles, roles, AuthRecords.Write),
            Differences(state.Issuers, issuers, IssuerRecord.Write))
        {
            Quotas = Differences(state.Quotas, quotas, QuotaRecord.Write),
        };
        Refusal.ThrowIf(AuthRules.Check(command));
        return command;
    }

    /// <summary>
    /// A trust domain loses its bindings, but never its issuer. The nodes' CA still verifies its certificates, which without an issuer
    /// would log in by their common names, even as root.
    /// </summary>
    private void KeepTrustDomains(Dictionary<string, Issuer> issuers)
    {
        foreach (var old in state.Issuers.Values.Where(issuer => issuer.HasTrustDomain))
        {
            var url = old.Settings.Url;
            if (issuers.Values.All(issuer => issuer.Settings.Url != url) && !issuers.TryAdd(old.Name, old with { Bindings = [] }))
                throw Invalid($"Issuer {old.Name} keeps the certificates of {url} from logging in by name. Give the new url another name.");
        }
    }

    private Dictionary<string, T> Merge<TEntry, T>(
        ImmutableSortedDictionary<string, T> stored, Dictionary<string, TEntry> listed, Func<TEntry, T> convert, string? neverPruned)
    {
        var accounts = stored.Where(account => !prunes || account.Key == neverPruned).ToDictionary();
        foreach (var (name, entry) in listed)
            accounts[name] = convert(entry);
        return accounts;
    }

    private static ImmutableArray<(string, T?)> Differences<T>(
        ImmutableSortedDictionary<string, T> stored, Dictionary<string, T> wanted, Action<ByteWriter, T> write)
        where T : class =>
    [
        .. from name in stored.Keys.Union(wanted.Keys)
           let account = wanted.GetValueOrDefault(name)
           where !AuthRecords.Encode(account, write).SequenceEqual(AuthRecords.Encode(stored.GetValueOrDefault(name), write))
           select (name, account),
    ];

    private UserAccount UserOf(UserEntry user) => user switch
    {
        { PasswordFile: not null } => throw Invalid($"User {user.Name}: only 'lutra auth apply' reads password_file. Send password_hash."),
        { PasswordHash: { } hash, NoPassword: not true } => new(user.Name, hash, NoPassword: false, RolesOf(user.Roles)),
        { PasswordHash: null, NoPassword: true } => new(user.Name, "", NoPassword: true, RolesOf(user.Roles)),
        { PasswordHash: null } when state.Users.TryGetValue(user.Name, out var stored) && user.NoPassword != !stored.NoPassword =>
            stored with { Roles = RolesOf(user.Roles) },
        _ => throw Invalid($"User {user.Name} needs exactly one of password_file, password_hash and no_password: true."),
    };

    private RoleAccount RoleOf(RoleEntry role)
    {
        ImmutableArray<Permission> permissions = [.. NotNull(role.Permissions).Select(entry => PermissionOf(entry, role.Name))];
        return permissions.DistinctBy(permission => permission.Range).Count() == permissions.Length
            ? new RoleAccount(role.Name, permissions.Sort((left, right) => AuthRules.Compare(left.Range, right.Range)))
            : throw Invalid($"Role {role.Name} has two permissions for the same keys. To allow both, use the kind readwrite.");
    }

    // An empty prefix is what a template makes of a variable that is not set.
    private Permission PermissionOf(PermissionEntry entry, string role)
    {
        var hasKeys = entry != new PermissionEntry(entry.Kind, entry.All);
        if (hasKeys == entry.All is true || entry is { Prefix: "" } or { PrefixBase64: [] } or { From: "" } or { FromBase64: [] })
            throw Invalid($"Role {role}: a permission needs either a key, prefix or range that is not empty, or all: true.");
        var wanted = RoleRoutes.PermissionOf(entry.Kind, hasKeys ? entry : entry with { Prefix = "" });
        if (entry is { Prefix: null, PrefixBase64: null } || KeyFolder.Is(wanted.Range.From.Span)
            || state.Roles.GetValueOrDefault(role)?.Permissions.Any(Includes) == true)
            return wanted;
        var (from, to) = (PrintableText.Of(wanted.Range.From.Span), PrintableText.Of(wanted.Range.End!.Value.Span));
        throw Invalid($"Role {role}: the prefix '{from}' does not end in / or :, so it also covers '{from}2/key'. For the folder, write "
            + $"prefix: '{from}/'. For all keys that begin alike, write from: '{from}' and to: '{to}'.");

        bool Includes(Permission stored) =>
            stored.Range == wanted.Range && (stored.Kind == wanted.Kind || stored.Kind == PermissionKind.ReadWrite);
    }

    private Issuer IssuerOf(IssuerEntry entry)
    {
        var settings = new IssuerSettings(
            entry.Url, entry.Audience, entry.KeysUrl, entry.KeysFile, entry.CaFile, entry.TokenFile, entry.GroupsClaim, entry.SubjectClaim);
        var isProtected = Uri.TryCreate(entry.KeysUrl ?? entry.Url, UriKind.Absolute, out var url)
            && url is { Scheme: "https", UserInfo: "" } or { Scheme: "http", UserInfo: "", IsLoopback: true };
        return isProtected || settings.IsSpiffe || entry.KeysFile is not null
            ? new Issuer(entry.Name, settings, prunes ? [] : state.Issuers.GetValueOrDefault(entry.Name)?.Bindings ?? [])
            : throw Invalid($"Issuer {entry.Name}: keys are fetched only from an https URL without a password. Set keys_url or keys_file.");
    }

    private Binding BindingOf(BindingEntry entry) => (entry.Subject, entry.SubjectPrefix, entry.Group) switch
    {
        (_, null, _) when entry.BeyondFolder is not null => throw Invalid("In a binding, beyond_folder is only for a subject_prefix."),
        (null, { } prefix, null) when KeyFolder.Of(prefix) != prefix && entry.BeyondFolder is not true && !IsGranted(entry) =>
            throw Invalid($"Issuer {entry.Issuer}: the subject_prefix '{prefix}' does not end in / or :, so it also covers '{prefix}2'. "
                + "Add its separator. For all subjects that begin alike, add beyond_folder: true."),
        ({ } subject, null, null) => new(BindingKind.Subject, subject, RolesOf(entry.Roles)),
        (null, { } prefix, null) => new(BindingKind.SubjectPrefix, prefix, RolesOf(entry.Roles)),
        (null, null, { } group) => new(BindingKind.Group, group, RolesOf(entry.Roles)),
        _ => throw Invalid($"A binding of issuer {entry.Issuer} needs exactly one of subject, subject_prefix and group."),
    };

    private bool IsGranted(BindingEntry entry) => state.Issuers.GetValueOrDefault(entry.Issuer)?.Bindings.Any(stored =>
        stored.Kind == BindingKind.SubjectPrefix && stored.Value == entry.SubjectPrefix && entry.Roles.All(stored.Roles.Contains)) == true;

    private static ImmutableArray<string> RolesOf(string[]? names) => [.. NotNull(names).Distinct().Order(NameOrder.Instance)];

    private static Dictionary<string, T> Unique<T>(T[]? entries, string what, Func<T, string> nameOf) =>
        NotNull(entries).CountBy(nameOf).FirstOrDefault(name => name.Value > 1).Key is { } twice
            ? throw Invalid($"The {what} {twice} is listed twice.")
            : (entries ?? []).ToDictionary(nameOf);

    private static T[] NotNull<T>(T[]? items) =>
        items?.Any(item => item is null) == true ? throw Invalid("A list must not contain null.") : items ?? [];

    private static LutraException Invalid(string message) => new(LutraError.InvalidArgument, message);
}
