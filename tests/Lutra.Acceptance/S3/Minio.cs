using Amazon.Runtime;
using Lutra.Acceptance.Processes;
using Lutra.Tls;

namespace Lutra.Acceptance.S3;

/// <summary>A MinIO server on loopback.</summary>
internal sealed class Minio : IDisposable
{
    public const string AccessKey = "lutra-tests";
    public const string SecretKey = "secret-of-the-tests";

    private readonly ProcessFolder folder = new();

    private Minio(bool hasTls) => Endpoint = new Uri($"{(hasTls ? "https" : "http")}://127.0.0.1:{LoopbackPorts.Next()}");

    public Uri Endpoint { get; }

    public string CaFile => Path.Combine(folder.Path, "ca.crt");

    public LutraProcess Process => folder.Started[^1];

    /// <summary>Starts it with the bucket "bucket".</summary>
    public static async Task<Minio> StartAsync(bool hasTls = false)
    {
        Tools.Require("minio");
        var minio = new Minio(hasTls);
        try
        {
            Directory.CreateDirectory(Path.Combine(minio.folder.Path, "data", "bucket"));
            if (hasTls)
                minio.WriteCertificates();
            await minio.RunAsync();
            return minio;
        }
        catch
        {
            minio.Dispose();
            throw;
        }
    }

    public static S3Options OptionsFor(Uri endpoint, AWSCredentials? credentials = null, double timeoutSeconds = 120) => new()
    {
        Endpoint = endpoint,
        Region = "us-east-1",
        Credentials = credentials ?? new BasicAWSCredentials(AccessKey, SecretKey),
        Timeout = TimeSpan.FromSeconds(timeoutSeconds),
    };

    /// <summary>The command that runs another one with this server's AWS variables and no others.</summary>
    /// <param name="variables">NAME=value; these take precedence.</param>
    public string[] With(params string[] variables) => AwsVariables.ForStore(Endpoint, variables);

    /// <summary>Also after <see cref="Process"/> was killed.</summary>
    public async Task RunAsync()
    {
        var process = folder.Add(LutraProcess.Run(
        [
            "env", "-i", $"HOME={folder.Path}", "MINIO_UPDATE=off", "MINIO_BROWSER=off", "MINIO_CI_CD=1", $"MINIO_ROOT_USER={AccessKey}", $"MINIO_ROOT_PASSWORD={SecretKey}",
            Tools.Find("minio")!, "server", $"--address={Endpoint.Authority}", $"--certs-dir={folder.Path}/certs", $"{folder.Path}/data",
        ]));
        await process.UntilOutputAsync("API: ");
    }

    public void Dispose() => folder.Dispose();

    private void WriteCertificates()
    {
        using var authority = CertificateAuthority.Create("tests", DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        var (certificate, key) = authority.Issue("minio", [Endpoint.Host], isServer: true, isClient: false, DateTimeOffset.UtcNow, TimeSpan.FromDays(1));
        var certs = Directory.CreateDirectory(Path.Combine(folder.Path, "certs")).FullName;
        File.WriteAllText(CaFile, authority.CertificatePem);
        File.WriteAllText(Path.Combine(certs, "public.crt"), certificate);
        File.WriteAllText(Path.Combine(certs, "private.key"), key);
    }
}
