using Amazon.S3;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.S3;

/// <summary>The real program with a backup in SeaweedFS, which lists directory by directory.</summary>
public sealed class SeaweedTests : IDisposable
{
    private const string Url = "s3://bucket/prefix";

    private static readonly string[] Services = ["master", "volume", "filer", "s3"];

    private readonly Dictionary<string, int> grpcPorts = Services.ToDictionary(service => service, _ => LoopbackPorts.Next());

    [LoopbackOnlyFact]
    public async Task A_backup_stays_restorable_when_encryption_adds_a_second_timeline()
    {
        Tools.Require("weed");
        using var folder = new ProcessFolder();
        var endpoint = await StartAsync(folder);
        var key = Path.Combine(folder.Path, "backup.key");
        await File.WriteAllTextAsync(key, new string('k', 44));
        string[] plain = [.. AwsVariables.ForStore(endpoint), .. LutraProcess.Program];
        string[] encrypted = [.. AwsVariables.ForStore(endpoint, $"LUTRA_BACKUP_KEY_FILE={key}"), .. LutraProcess.Program];

        await using var cluster = await RealCluster.StartAsync(1, plain, $"--backup-to={Url}");
        await cluster.Client.PutAsync("first", "otter");
        await UntilExportedAsync(plain, "otter");
        cluster.Program = encrypted;
        cluster.Start(0);
        await cluster.ReadyAsync(0);
        await cluster.Client.PutAsync("second", "beaver");
        await UntilExportedAsync(encrypted, "beaver");

        var names = await new S3Destination(Url, Minio.OptionsFor(endpoint)).ListAsync("lutra-", "", default).ToArrayAsync();
        Assert.Equal(names.OrderBy(found => found.Name, StringComparer.Ordinal), names);
        Assert.Equal(2, names.DistinctBy(found => found.Name.Split('/')[0]).Count());
    }

    // SeaweedFS has no option for the directory of these sockets.
    public void Dispose()
    {
        foreach (var (service, port) in grpcPorts)
            File.Delete($"/tmp/seaweedfs-{service}-grpc-{port}.sock");
    }

    private static Task UntilExportedAsync(string[] program, string value) => Poll.UntilAsync(
        async () =>
        {
            using var export = LutraProcess.Run([.. program, "backup", "export", Url]);
            await export.ExitedAsync(TimeSpan.FromMinutes(3));
            Assert.DoesNotContain("in order", export.Output, StringComparison.Ordinal);
            return export.ExitCode == 0 && export.Output.Contains(value, StringComparison.Ordinal);
        });

    private async Task<Uri> StartAsync(ProcessFolder folder)
    {
        var endpoint = new Uri($"http://127.0.0.1:{LoopbackPorts.Next()}");
        var process = folder.Add(LutraProcess.Run(
        [
            "env", "-i", $"--chdir={folder.Path}", $"HOME={folder.Path}", $"TMPDIR={folder.Path}",
            $"AWS_ACCESS_KEY_ID={Minio.AccessKey}", $"AWS_SECRET_ACCESS_KEY={Minio.SecretKey}",
            Tools.Find("weed")!, "server", "-master.telemetry=false", "-ip=127.0.0.1", $"-dir={folder.Path}",
            "-master.volumeSizeLimitMB=16", "-volume.max=32", "-volume.minFreeSpace=0", "-filer.localSocket=filer.sock",
            "-s3", $"-s3.port={endpoint.Port}", "-s3.port.iceberg=0", "-s3.localSocket=s3.sock",
            $"-master.port={LoopbackPorts.Next()}", $"-volume.port={LoopbackPorts.Next()}", $"-filer.port={LoopbackPorts.Next()}",
            .. grpcPorts.Select(each => $"-{each.Key}.port.grpc={each.Value}"),
        ]));
        await process.UntilOutputAsync("Start Seaweed S3 API Server");
        var config = new AmazonS3Config { ServiceURL = endpoint.AbsoluteUri, ForcePathStyle = true, MaxErrorRetry = 8 };
        using var client = new AmazonS3Client(Minio.AccessKey, Minio.SecretKey, config);
        await client.PutBucketAsync("bucket");
        return endpoint;
    }
}
