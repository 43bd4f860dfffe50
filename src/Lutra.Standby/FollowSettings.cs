using System.Security.Cryptography;
using System.Text;
using Lutra.Abstractions.Text;
using Lutra.Client;
using Lutra.Keyspace.Commands;
using Lutra.Node.Model.Options;
using Lutra.Tls;

namespace Lutra.Standby;

/// <summary>The options for following another store.</summary>
/// <param name="User">Null: the source needs no login.</param>
internal sealed record FollowSettings(
    IReadOnlyList<Uri> Endpoints, ClientTlsOptions? Tls, ClientCredentials? User, TimeSpan CompareInterval, OptionNames Names)
{
    private const int FileBytesMax = 4 * 1024 * 1024;

    /// <summary>The file that <see cref="User"/> was read from, if any.</summary>
    public string? UserFile { get; init; }

    public string Source => string.Join(',', Endpoints.Select(endpoint => endpoint.ToString().TrimEnd('/')));

    /// <summary>Null without a source.</summary>
    public static FollowSettings? From(LutraNodeOptions options, List<string> errors)
    {
        if (!options.Values.Has(OptionTable.Follow))
            return null;
        var origin = options.OriginOf(OptionTable.Follow);
        try
        {
            var tls = TlsOf(options, errors);
            var scheme = tls is null ? "http" : "https";
            var settings = new FollowSettings(
                [.. options.Get(OptionTable.Follow).Select(endpoint => Client.Endpoints.Parse(endpoint, scheme)).Distinct()],
                tls, UserOf(options, errors), options.Get(OptionTable.FollowCompareInterval), options.Names)
            {
                UserFile = options.Get(OptionTable.FollowUserFile),
            };
            if (settings.Endpoints.Count == 0)
                errors.Add($"{origin} is empty. Specify the endpoints of the source, such as https://etcd1:2379,https://etcd2:2379.");
            if (Encoding.UTF8.GetByteCount(settings.Source) > FollowRules.TextBytesMax)
                errors.Add($"{origin} has more than {FollowRules.TextBytesMax} bytes.");
            if (tls is not null && settings.Endpoints.FirstOrDefault(endpoint => endpoint.Scheme == "http") is { } cleartext)
                errors.Add($"{origin}: {cleartext.Authority} has the scheme http, but certificates for the source are given. Use https.");
            return settings;
        }
        catch (LutraException invalid)
        {
            errors.Add($"{origin}: {invalid.Message}");
            return null;
        }
    }

    /// <summary>The user that the file has now; that of the start if it has none.</summary>
    /// <exception cref="LutraException">The file is not text.</exception>
    public ClientCredentials? ReadUser()
    {
        var login = TextInput.Decode(Reread(UserFile), UserFile ?? "").TrimEnd('\r', '\n');
        return ClientCredentials.Parse(login) is ([_, ..] name, { } password) ? new(name, password) : User;
    }

    /// <summary>Changes with the contents of the files of credentials.</summary>
    public string ReadFingerprint()
    {
        string?[] files = [UserFile, Tls?.Files.CertificateFile, Tls?.Files.KeyFile, Tls?.Files.TrustedCaFile];
        return Convert.ToHexString(SHA256.HashData([.. files.SelectMany(Reread)]));
    }

    /// <summary>How a server with these settings is more open than the source, and what to do about it; null if it is not.</summary>
    public string? ExposureOf(Server.Tls.ServerTlsOptions? server)
    {
        if (Tls?.Files.CertificateFile is not null && server is not { ClientCertificateRequired: true })
        {
            return "The source is read with a client certificate, but this standby and its takeover need none. "
                + $"Set {Names[OptionTable.ClientCertAuth]} and {Names[OptionTable.TrustedCaFile]}, "
                + $"or remove {Names[OptionTable.FollowCert]} if the source does not require it.";
        }

        return server is null && Endpoints.All(endpoint => endpoint.Scheme == Uri.UriSchemeHttps)
            ? "The source uses TLS, but this standby serves its data in cleartext. "
                + $"Set {Names[OptionTable.CertFile]} and {Names[OptionTable.KeyFile]}."
            : null;
    }

    private static byte[] Reread(string? path)
    {
        try
        {
            // A pipe has no length, and opening it again would block.
            return path is not null && (new FileInfo(path).ResolveLinkTarget(returnFinalTarget: true) ?? new FileInfo(path))
                is FileInfo { Exists: true, Length: > 0 and < FileBytesMax } ? File.ReadAllBytes(path) : [];
        }
        catch (Exception failure) when (failure is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }

    private static ClientTlsOptions? TlsOf(LutraNodeOptions options, List<string> errors)
    {
        var files = new TlsFiles(
            options.Get(OptionTable.FollowCert), options.Get(OptionTable.FollowKey), options.Get(OptionTable.FollowCaCert));
        if (files.CertificateFile is null != files.KeyFile is null)
            errors.Add($"{options.Names[OptionTable.FollowCert]} and {options.Names[OptionTable.FollowKey]} must be given together.");
        return files is { CertificateFile: null, TrustedCaFile: null } ? null : new ClientTlsOptions { Files = files };
    }

    private static ClientCredentials? UserOf(LutraNodeOptions options, List<string> errors)
    {
        if (options.Get(OptionTable.FollowUser) is not { } login)
            return null;
        if (login.IndexOf(':', StringComparison.Ordinal) is > 0 and var colon)
            return new ClientCredentials(login[..colon], login[(colon + 1)..]);
        errors.Add($"{options.OriginOf(OptionTable.FollowUser)} must be NAME:PASSWORD.");
        return null;
    }
}
