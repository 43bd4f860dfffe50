using System.Text.Json;
using System.Text.Json.Serialization;
using Lutra.Protocol.Json;
using Lutra.Protocol.Transactions;

namespace Lutra.Server.Rest.Users;

/// <summary>The content of an access file. See <c>docs/operating/users.md#keeping-access-in-git</c>.</summary>
internal sealed record AccountsBody(
    RoleEntry[]? Roles = null, UserEntry[]? Users = null, IssuerEntry[]? Issuers = null, BindingEntry[]? Bindings = null,
    QuotaEntry[]? Quotas = null);

internal sealed record RoleEntry(string Name, PermissionEntry[]? Permissions = null);

internal sealed record PermissionEntry(string Kind, bool? All = null) : RangeBody;

/// <param name="PasswordFile">The command line replaces it by a hash.</param>
internal sealed record UserEntry(
    string Name, string? PasswordFile = null, string? PasswordHash = null, bool? NoPassword = null, string[]? Roles = null);

internal sealed record IssuerEntry(
    string Name, string Url, string? Audience = null, string? KeysUrl = null, string? KeysFile = null, string? CaFile = null,
    string? TokenFile = null, string? GroupsClaim = null, string? SubjectClaim = null);

/// <param name="BeyondFolder">The prefix of subjects is meant although it does not end in a separator.</param>
internal sealed record BindingEntry(
    string Issuer, string? Subject = null, string? SubjectPrefix = null, string? Group = null, bool? BeyondFolder = null)
{
    public required string[] Roles { get; init; }
}

internal sealed record QuotaEntry(string Prefix, long Bytes);

/// <param name="BcryptCost">The cost with which this node hashes passwords.</param>
internal sealed record AccountsReply(ulong AuthRevision, int BcryptCost, AccountsBody Accounts);

/// <param name="Kept">What only pruning would delete.</param>
internal sealed record AppliedAccounts(ulong AuthRevision, bool Applied, int Unchanged, AccountChange[] Changes, string[] Kept)
{
    /// <summary>Effects that the changes do not show; null if there are none.</summary>
    public string[]? Warnings { get; init; }
}

/// <param name="Before">A description without secrets; null if it is created.</param>
/// <param name="After">Null if it is deleted.</param>
internal sealed record AccountChange(string Name, string? Before = null, string? After = null)
{
    public override string ToString() =>
        Before is null ? $"add {Name}: {After}" : After is null ? $"delete {Name}: {Before}" : $"change {Name}: {Before} -> {After}";
}

[JsonSourceGenerationOptions(GenerationMode = JsonSourceGenerationMode.Metadata)]
[JsonSerializable(typeof(AccountsReply))]
[JsonSerializable(typeof(AppliedAccounts))]
internal sealed partial class AccountsJson : JsonSerializerContext
{
    public static readonly AccountsJson Strict = new(new JsonSerializerOptions(LutraJson.Strict.Options));

    public static readonly AccountsJson Lenient = new(new JsonSerializerOptions(LutraJson.Lenient.Options));
}
