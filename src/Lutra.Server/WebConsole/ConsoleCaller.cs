using System.Text.Json;
using Lutra.Keyspace.Auth;
using Lutra.Keyspace.Model;
using Lutra.Server.Calls;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Diffs;
using Lutra.Server.Rest;
using Lutra.Server.Transport.Tls;

namespace Lutra.Server.WebConsole;

/// <summary>Tells the page who the caller is, and which keys it may read and write. The node checks every request again.</summary>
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

    public static void Write(Utf8JsonWriter json, LutraNode node, Caller? caller, string? refusal, bool hasLab, int requestBytes)
    {
        var auth = node.Auth;
        var roles = auth.IsEnabled && caller is { Name: not null } known ? auth.RolesOf(known) : [];
        var isRoot = !auth.IsEnabled || roles.Contains(AuthState.Root);
        json.WriteStartObject();
        json.WriteBoolean("must_sign_in", auth.IsEnabled && caller is null);
        json.WriteString("refusal", refusal);
        json.WriteString("node", node.Options.Label);
        json.WriteString("user", caller?.Name);
        json.WriteBoolean("is_root", isRoot);
        json.WriteBoolean("has_lab", hasLab);
        json.WriteBoolean("has_editor", ConsoleFiles.HasEditor);
        json.WriteNumber("request_bytes", requestBytes);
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
