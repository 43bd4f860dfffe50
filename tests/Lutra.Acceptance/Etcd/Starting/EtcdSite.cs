using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Lutra.Acceptance.Processes;
using Lutra.Tls;

namespace Lutra.Acceptance.Etcd.Starting;

public enum EtcdProgram
{
    Lutra,
    Etcd,
}

public enum SettingsForm
{
    Flags,
    Variables,
    File,
}

/// <summary>A member as etcd's API lists it, with commas between URLs.</summary>
internal sealed record ListedMember(string Id, string Name, string PeerUrls, string ClientUrls, bool IsLearner);

/// <summary>A folder with certificates in which programs are started with etcd's options, and a client for their JSON gateway.</summary>
internal sealed class EtcdSite : IDisposable
{
    private const int TimeoutMinutes = 3;

    private readonly ProcessFolder folder = new();
    private readonly HttpClient http;

    /// <summary>Writes ca.crt, and node.crt with node.key for the addresses from 127.0.0.1 to 127.0.0.9.</summary>
    public EtcdSite()
    {
        var (now, validity) = (DateTimeOffset.UtcNow, TimeSpan.FromDays(90));
        using var authority = CertificateAuthority.Create("ca", now, validity);
        string[] hosts = ["localhost", .. Enumerable.Range(1, 9).Select(last => $"127.0.0.{last}")];
        var (certificate, key) = authority.Issue("node", hosts, isServer: true, isClient: true, now, validity);
        File.WriteAllText(PathOf("ca.crt"), authority.CertificatePem);
        File.WriteAllText(PathOf("node.crt"), certificate);
        File.WriteAllText(PathOf("node.key"), key);
        http = CreateClient(new TlsFiles(PathOf("node.crt"), PathOf("node.key"), null));
    }

    public string PathOf(string name) => Path.Combine(folder.Path, name);

    /// <param name="socket">The path of a Unix socket to which all requests go.</param>
    public static HttpClient CreateClient(TlsFiles files, string? socket = null) => new(new SocketsHttpHandler
    {
        ConnectCallback = socket is null ? null : (_, cancellationToken) => ConnectAsync(socket, cancellationToken),
        SslOptions = TlsOf(files),
        UseProxy = false,
    })
    { Timeout = TimeSpan.FromSeconds(60), DefaultRequestHeaders = { ConnectionClose = true } };

    /// <summary>Starts a program in the folder. etcd gets only the flags that its version has.</summary>
    /// <param name="options">Each as NAME=VALUE, with the name of its flag.</param>
    public LutraProcess Start(EtcdProgram program, SettingsForm form, IEnumerable<string> options)
    {
        string[] command = program == EtcdProgram.Lutra ? [.. LutraProcess.Program, "etcd"] : [ReferenceEtcd.Program];
        if (program == EtcdProgram.Etcd)
            options = options.Where(option => form == SettingsForm.File || ReferenceEtcd.Knows(option));
        var file = PathOf($"settings{folder.Started.Count}.yaml");
        if (form == SettingsForm.File)
            File.WriteAllText(file, SettingsYaml.Of(options));
        string[] line = form switch
        {
            SettingsForm.Flags => [.. command, .. options.Select(option => $"--{option}")],
            SettingsForm.Variables => [.. options.Select(VariableOf), .. command],
            _ => [.. command, $"--config-file={file}"],
        };
        return folder.Add(LutraProcess.Run(["env", "-C", folder.Path, .. line]));
    }

    public static Task ReadyAsync(LutraProcess process) => LoggedAsync(process, "ready to serve client requests");

    public static Task LoggedAsync(LutraProcess process, string words) =>
        process.UntilAsync(() => process.Output.Contains(words, StringComparison.Ordinal));

    public static async Task StopAsync(LutraProcess process)
    {
        process.Terminate();
        await process.ExitedAsync(TimeSpan.FromMinutes(TimeoutMinutes));
    }

    /// <summary>The status of a GET request; null if there is no response.</summary>
    public async Task<HttpStatusCode?> StatusAsync(string url, HttpClient? client = null)
    {
        try
        {
            using var response = await (client ?? http).GetAsync(url);
            return response.StatusCode;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Null if the call fails.</summary>
    public async Task<JsonNode?> CallAsync(string url, string method, JsonObject request, HttpClient? client = null)
    {
        try
        {
            using var content = new StringContent(request.ToJsonString(), Encoding.UTF8, "application/json");
            using var response = await (client ?? http).PostAsync($"{url}/v3/{method}", content);
            return response.IsSuccessStatusCode ? JsonNode.Parse(await response.Content.ReadAsStringAsync()) : null;
        }
        catch (Exception failure) when (failure is HttpRequestException or OperationCanceledException)
        {
            return null;
        }
    }

    /// <summary>Ordered by name; empty if the call fails.</summary>
    public async Task<ListedMember[]> MembersAsync(string url)
    {
        var reply = await CallAsync(url, "cluster/member/list", new() { ["linearizable"] = true });
        var members = (reply?["members"]?.AsArray() ?? []).Select(member => new ListedMember(
            $"{member!["ID"]}", $"{member["name"]}", Join(member["peerURLs"]), Join(member["clientURLs"]),
            member["isLearner"] is not null));
        return [.. members.OrderBy(member => member.Name, StringComparer.Ordinal)];

        static string Join(JsonNode? urls) => string.Join(',', urls?.AsArray() ?? []);
    }

    /// <summary>Repeats a call until it succeeds.</summary>
    public Task SucceedAsync(string url, string method, JsonObject request) =>
        UntilAsync($"{method} succeeds at {url}", async () => await CallAsync(url, method, request) is not null);

    /// <summary>Fails with the output of all programs.</summary>
    public Task UntilAsync(string expected, Func<Task<bool>> holds) => Poll.UntilAsync(holds, () => folder.Story, expected);

    public void Dispose()
    {
        http.Dispose();
        folder.Dispose();
    }

    // A session from a port that asks for no certificate must not be resumed at another port of the same host that needs one.
    private static SslClientAuthenticationOptions TlsOf(TlsFiles files)
    {
        var tls = new ClientTlsOptions { Files = files, SkipVerification = true }.Load();
        tls.AllowTlsResume = false;
        return tls;
    }

    private static async ValueTask<Stream> ConnectAsync(string path, CancellationToken cancellationToken)
    {
        var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        await socket.ConnectAsync(new UnixDomainSocketEndPoint(path), cancellationToken);
        return new NetworkStream(socket, ownsSocket: true);
    }

    private static string VariableOf(string option) =>
        option.Split('=', 2) is [var name, var value] ? $"ETCD_{name.Replace('-', '_').ToUpperInvariant()}={value}" : option;
}
