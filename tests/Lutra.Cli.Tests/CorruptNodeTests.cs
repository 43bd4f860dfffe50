using System.Text;
using System.Text.Json;
using Lutra.Cli.Tests.BadInput;
using Lutra.Server;

namespace Lutra.Cli.Tests;

/// <summary>A single node with a corrupt table and a log that no longer has everything.</summary>
public sealed class CorruptNodeTests : IDisposable
{
    private const int Keys = 40;

    private readonly string directory = Directory.CreateTempSubdirectory("lutra-corrupt-").FullName;
    private readonly string address = $"127.0.0.1:{LoopbackPorts.Next()}";

    private string Data => Path.Combine(directory, "data");

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task Doctor_names_the_table_once_a_read_has_failed()
    {
        await FillAsync();
        var table = Damage(10);
        await using var node = await StartAsync();
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = address });
        await Assert.ThrowsAsync<LutraException>(async () => await node.GetAsync("k10"));

        var doctor = await CommandRun.OfAsync(["doctor", "--endpoints", address, "--timeout", "60", "-o", "json"]);

        Assert.Equal(1, doctor.Exit);
        Assert.Contains("corrupt_table", doctor.Output, StringComparison.Ordinal);
        Assert.Contains(table, doctor.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_snapshot_that_meets_damage_after_it_has_begun_names_the_table()
    {
        await FillAsync();
        var table = Damage(Keys - 1);
        await using var node = await StartAsync();
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = address });
        var (file, value) = (Path.Combine(directory, "snapshot"), new byte[1 << 20]);
        new Random(1).NextBytes(value);
        for (byte key = 1; key <= 8; key++)
            await node.PutAsync(new PutOperation(new[] { key }, value));

        var save = await CommandRun.OfAsync(["snapshot", "save", file, "--endpoints", address, "--timeout", "60"]);

        Assert.NotEqual(0, save.Exit);
        Assert.Matches($"snapshot is incomplete.*{table}.*corrupt", save.Errors);
        Assert.False(File.Exists(file));
    }

    [Fact]
    public async Task The_json_of_recover_says_what_is_left_out_only_if_something_is()
    {
        await FillAsync();
        Assert.Equal(JsonValueKind.Null, (await RecoverAsync("whole")).GetProperty("salvage").ValueKind);
        var table = Damage(0);

        var report = await RecoverAsync("rest");

        var salvage = report.GetProperty("salvage");
        Assert.Contains(table, salvage.GetProperty("cause").GetString(), StringComparison.Ordinal);
        Assert.Equal("k00"u8, Assert.Single(salvage.GetProperty("keys_base64").EnumerateArray()).GetBytesFromBase64());
        string[] counts = ["lost_keys", "lost_leases", "lost_entries", "lost_users", "renumbered_keys_base64"];
        Assert.Equal(["1", "0", "0", "false", "null"], counts.Select(name => salvage.GetProperty(name).GetRawText()));
        Assert.Equal(Keys - 1, report.GetProperty("made").GetProperty("keys").GetInt32());
    }

    [Fact]
    public async Task Recover_with_json_output_says_why_a_directory_cannot_be_used()
    {
        await File.WriteAllBytesAsync(Path.Combine(Directory.CreateDirectory(Path.Combine(Data, "1")).FullName, "identity"), []);

        var recover = await CommandRun.OfAsync(["recover", Data, "-y", "-o", "json"]);

        Assert.Equal(1, recover.Exit);
        Assert.Contains("identity", recover.Errors, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Damage_to_a_value_that_was_overwritten_just_before_the_stop_does_not_prevent_the_start()
    {
        await FillAsync();
        await using (var before = await StartAsync())
            await before.PutAsync("k10", "new");
        Damage(10);

        await using var node = await StartAsync();

        Assert.Equal("new", (await node.GetAsync("k10"))?.Text());
    }

    // That of key 0 becomes a blob. The others share their blocks with their metadata.
    private static byte[] ValueOf(int key)
    {
        var value = new byte[key == 0 ? 9000 : 2000];
        new Random(key).NextBytes(value);
        return value;
    }

    private async Task FillAsync()
    {
        var original = Path.Combine(directory, "original");
        await using (var node = await StartAsync(original))
        {
            await Poll.UntilAsync(() => node.Host.Keyspace.FeatureLevel > 0);
            for (var key = 0; key < Keys; key++)
                await node.PutAsync(new PutOperation(Encoding.UTF8.GetBytes($"k{key:00}"), ValueOf(key)));
        }

        Assert.Equal(0, (await CommandRun.OfAsync(["recover", original, "--to", Data, "--yes"])).Exit);
    }

    private string Damage(int key)
    {
        var value = ValueOf(key);
        var path = Directory.GetFiles(Data, "*.table", SearchOption.AllDirectories)
            .Single(table => File.ReadAllBytes(table).AsSpan().IndexOf(value) >= 0);
        var bytes = File.ReadAllBytes(path);
        bytes[bytes.AsSpan().IndexOf(value) + 100] ^= 1;
        File.WriteAllBytes(path, bytes);
        return Path.GetFileName(path);
    }

    private async Task<JsonElement> RecoverAsync(string to) =>
        JsonElement.Parse((await CommandRun.OfAsync(["recover", Data, "--to", Path.Combine(directory, to), "-y", "-o", "json"])).Output);

    private async Task<LutraNode> StartAsync(string? data = null)
    {
        var node = await LutraNode.StartAsync(new LutraNodeOptions
        {
            Directory = data ?? Data,
            Address = address,
            SegmentSizeBytes = 4 << 20,
            RequestTimeoutMillis = 60_000,
        });
        await node.WaitUntilReadyAsync();
        return node;
    }
}
