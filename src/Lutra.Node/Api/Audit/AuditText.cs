using Lutra.Abstractions.Text;
using Lutra.Node.Model;
using Lutra.Node.Peers.Messages;

namespace Lutra.Node.Api.Audit;

/// <summary>Describes callers and their actions, without secrets.</summary>
internal static class AuditText
{
    public static string Who(string? user, CredentialKind credential, string address) =>
        (string.IsNullOrEmpty(user) ? "anonymous" : $"user {Quote(user)}")
        + (credential == CredentialKind.None ? "" : $" ({Of(credential)})")
        + $" from {address}";

    public static string Of(CredentialKind credential) => credential switch
    {
        CredentialKind.Password => "password",
        CredentialKind.Token => "token",
        CredentialKind.Certificate => "certificate",
        CredentialKind.WorkloadToken => "workload_token",
        CredentialKind.Spiffe => "spiffe",
        _ => "none",
    };

    public static string Of(AuthChange change) => change switch
    {
        EnableAuth => "enable authentication",
        DisableAuth => "disable authentication",
        AddUser add => $"add user {Quote(add.Name)}",
        AddUserWithHash add => $"add user {Quote(add.Name)}",
        DeleteUser delete => $"delete user {Quote(delete.Name)}",
        SetPassword set => $"set the password of user {Quote(set.Name)}",
        SetPasswordHash set => $"set the password of user {Quote(set.Name)}",
        GrantRole grant => $"grant role {Quote(grant.Role)} to user {Quote(grant.User)}",
        RevokeRole revoke => $"revoke role {Quote(revoke.Role)} from user {Quote(revoke.User)}",
        AddRole add => $"add role {Quote(add.Name)}",
        DeleteRole delete => $"delete role {Quote(delete.Name)}",
        GrantPermission grant => $"grant {grant.Permission.Kind} on {Of(grant.Permission.Range)} to role {Quote(grant.Role)}",
        RevokePermission revoke => $"revoke the permission on {Of(revoke.Range)} from role {Quote(revoke.Role)}",
        _ => change.GetType().Name,
    };

    public static string Of(MemberChange change) => change switch
    {
        AddMember add => $"add member {(add.Label is null ? "" : $"{Quote(add.Label)} ")}at {Quote(add.Address)}",
        RemoveMember remove => $"remove member {Quote(remove.Member)}",
        PromoteMember promote => $"promote member {Quote(promote.Member)}",
        ReplaceMember replace => $"replace member {Quote(replace.Member)}{(replace.Address is { } at ? $" at {Quote(at)}" : "")}",
        MoveMember(var member, var address) => $"move member {Quote(member)} to {Quote(address)}",
        ChangeWithUrls wrapper => Of(wrapper.Change),
        _ => change.ToString(),
    };

    /// <summary>A name cannot pass for the rest of the line.</summary>
    public static string Quote(string? name) =>
        $"\"{PrintableText.Shorten(name ?? "", AccessRecord.TextLengthMax).Replace("\"", "\\x22", StringComparison.Ordinal)}\"";

    private static string Of(KeyRange range) => range.End switch
    {
        null => $"key {Quote(range.From)}",
        { IsEmpty: true } => $"the keys from {Quote(range.From)}",
        _ when range == KeyRange.Prefix(range.From) => $"prefix {Quote(range.From)}",
        { } end => $"the keys from {Quote(range.From)} to {Quote(end)}",
    };

    private static string Quote(ReadOnlyMemory<byte> key) => Quote(PrintableText.Of(key.Span));
}
