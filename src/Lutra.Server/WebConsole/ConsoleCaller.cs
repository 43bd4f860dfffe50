using System.Text.Json;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Node.Model.Options;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Rest;
using Lutra.Server.Transport.Tls;
using Lutra.Settings.Diffs;

namespace Lutra.Server.WebConsole;

/// <summary>
/// Tells the page who the caller is, and which keys it may read and write. Renews and ends its session.
/// </summary>
internal static class ConsoleCaller
{
    /// <summary>The caller is null if it must sign in. If it has sent a token, the refusal says why that was not enough.</summary>
    public static async ValueTask<(Caller? Caller, string? Refusal)> OfAsync(RestCall call, LutraNode node)
    {
        try
        {
            var certificate = call.Http.Features.Get<CallerCertificate>();
            var credentials = RequestCredentials.OfHeader(call.Http.Request.Headers.Authorization, certificate);
            call.Record?.Claim(credentials);
            var found = await call.Api.Authenticator.AuthenticateAsync(node, call.Client, credentials, showsData: false, call.Aborted);
            return node.Auth.CheckUser(found.Caller) is { } refusal
                ? (null, credentials.Token is null ? null : refusal.Message)
                : (found.Caller, null);
        }
        catch (LutraException refused) when (refused.Error is LutraError.InvalidToken or LutraError.LoginFailed or LutraError.AuthRevisionOld)
        {
            call.Record?.End(refused);
            return (null, refused.Error == LutraError.InvalidToken ? refused.Message : null);
        }
    }

    /// <summary>Only a renewal that is due takes an entry of the log.</summary>
    public static async Task RenewAsync(RestCall call)
    {
        call.RequireNoQuery();
        if (IsDueForRenewal(call))
            await call.Api.Node.Host.Users.ChangeSessionAsync(TokenOf(call), ends: false, call.Aborted);
        call.Reply(true, ConsoleJson.Default.Boolean);
    }

    /// <summary>Returns false for a signed token or that of an issuer, which cannot be revoked.</summary>
    public static async Task SignOutAsync(RestCall call)
    {
        call.RequireNoQuery();
        call.Reply(await call.Api.Node.Host.Users.ChangeSessionAsync(TokenOf(call), ends: true, call.Aborted), ConsoleJson.Default.Boolean);
    }

    public static void Write(Utf8JsonWriter json, RestCall call, Caller? caller, string? refusal, bool hasLab, bool isLocal)
    {
        var node = call.Api.Node;
        var auth = node.Auth;
        var roles = auth.IsEnabled && caller is { Name: not null } known ? auth.RolesOf(known) : [];
        var isRoot = !auth.IsEnabled || roles.Contains(AuthState.Root);
        json.WriteStartObject();
        json.WriteBoolean("must_sign_in", auth.IsEnabled && caller is null);
        json.WriteString("refusal", refusal);
        json.WriteString("node", node.Options.Label);
        json.WriteString("user", caller?.Name);
        json.WriteBoolean("is_root", isRoot);
        json.WriteBoolean("renews", caller is not null && IsDueForRenewal(call));
        json.WriteStartArray("roles");
        foreach (var role in roles)
            json.WriteStringValue(role);
        json.WriteEndArray();
        if (isRoot && auth.IsEnabled)
        {
            json.WriteString("disabling_refusal", call.Api.Authenticator.Demand?.RefusalOfDisabling);
            json.WriteBoolean("restart_enables_auth", node.Options.Values.Has(OptionTable.InitialRootPassword));
            json.WriteBoolean("console_needs_auth", !isLocal);
        }

        json.WriteBoolean("has_lab", hasLab);
        json.WriteBoolean("has_editor", ConsoleFiles.HasEditor);
        json.WriteNumber("request_bytes", call.Api.Options.RequestSizeBytesMax);
        json.WriteString("secret_name", SecretMask.NamePattern);
        json.WriteString("secret_content", SecretMask.ContentPattern);
        json.WriteString("measure_name", SecretMask.MeasurePattern);
        var permissions = isRoot ? [] : roles.SelectMany(role => auth!.Roles.GetValueOrDefault(role)?.Permissions ?? []).ToArray();
        json.WriteBoolean("may_write", isRoot || permissions.Any(permission => permission.Kind != PermissionKind.Read));
        if (!isRoot)
        {
            json.WriteStartArray("ranges");
            foreach (var range in permissions.Where(permission => permission.Kind != PermissionKind.Write).Select(permission => permission.Range).Distinct())
                Write(json, range);
            json.WriteEndArray();
            var writable = permissions.Where(permission => permission.Kind != PermissionKind.Read).Select(permission => permission.Range);
            json.WriteStartArray("writable");
            foreach (var range in KeyPermissions.Of(writable).Within(KeyRange.All))
                Write(json, range);
            json.WriteEndArray();
        }

        json.WriteEndObject();
    }

    private static string TokenOf(RestCall call) => RequestCredentials.WithoutBearer(call.Http.Request.Headers.Authorization.ToString());

    private static bool IsDueForRenewal(RestCall call) => call.Api.Node.Lifecycle.Running?.Users.IsDueForRenewal(TokenOf(call)) ?? false;

    private static void Write(Utf8JsonWriter json, KeyRange range)
    {
        var end = range.End ?? (byte[])[.. range.From.Span, 0];
        json.WriteStartObject();
        json.WriteBase64String("from", range.From.Span);
        if (!end.IsEmpty)
            json.WriteBase64String("to", end.Span);
        json.WriteBoolean("is_prefix", range.End is not null && KeyRange.Prefix(range.From).End is { } after && after.Span.SequenceEqual(end.Span));
        json.WriteEndObject();
    }
}
