using System.Globalization;
using System.Text.Json;
using Lutra.Bench.Compare;
using Lutra.Bench.Load;
using Lutra.Client;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Lutra.Bench.Width;

/// <summary>Compares what the commands and the library's features cost with what they cost for a tenth of the input.</summary>
internal sealed class WidthBench(string lutra, RealCluster cluster, int keys)
{
    private const int Callers = 64;
    private const int SettingsMax = 4000;
    private const int Reloads = 20;
    private const int RangesOfRole = 1000;
    private const int SlowBytesPerSecond = 2_000_000;
    private const string Password = "secret";

    private readonly LutraClient client = cluster.Client;
    private readonly OrderedDictionary<string, Cost> costs = [];

    public static async Task<int> RunAsync(string lutra, LoadOptions options)
    {
        var keys = options.Number("keys", 40_000);
        options.RefuseUnknown();
        var (few, many) = (await MeasureAsync(lutra, keys / 10), await MeasureAsync(lutra, keys));
        Console.WriteLine($"| {keys / 10} / {keys} keys | client's CPU ms | node's CPU ms | ratio of both | command's MiB | node's MiB |");
        Console.WriteLine("| --- | --- | --- | --- | --- | --- |");
        foreach (var (row, large) in many)
        {
            var small = few[row];
            var ratio = (large.ClientMillis + large.NodeMillis) / (small.ClientMillis + small.NodeMillis);
            var memory = large.CommandMib > 0 ? $"{small.CommandMib} / {large.CommandMib}" : "";
            Console.WriteLine($"| {row} | {small.ClientMillis:F0} / {large.ClientMillis:F0} "
                + $"| {small.NodeMillis:F0} / {large.NodeMillis:F0} | {ratio:F1} | {memory} | {small.NodeMib} / {large.NodeMib} |");
        }

        return 0;
    }

    private static async Task<OrderedDictionary<string, Cost>> MeasureAsync(string lutra, int keys)
    {
        using var directory = new DataDirectory();
        await using var cluster = await Stores.Lutra(lutra, directory.Path, nodes: 1, "--bcrypt-cost=4").StartedAsync();
        var bench = new WidthBench(lutra, cluster, keys);
        await bench.MeasureListingsAsync();
        await bench.MeasureOtherShapesAsync();
        await bench.MeasureRepairsAsync();
        await bench.MeasureLargeValuesAsync();
        await bench.MeasureReviewsAsync();
        await bench.MeasureOptionsAsync();
        await bench.MeasureUpdatesAsync();
        await bench.MeasureFullQuotaAsync();
        await bench.MeasureUsersAsync();
        return bench.costs;
    }

    private static Task ManyAsync(int count, Func<int, ValueTask> each) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = Callers }, (number, _) => each(number));

    private static string JsonOf(int fields, string value) =>
        JsonSerializer.Serialize(Enumerable.Range(0, fields).ToDictionary(field => $"Field{field}", field => $"{value} of field {field}"));

    private async Task MeasureListingsAsync()
    {
        var document = JsonOf(fields: 60, "a value");
        await ManyAsync(keys, async number => await client.PutAsync($"json/{number}", document));
        await CommandAsync("export of JSON values", "export --prefix json/ export.jsonl");
        string[] commands =
            ["keys json/", "get --prefix json/", "get --prefix json/ -o json", "get --prefix json/ -o table", "search x", "diff --from 1"];
        foreach (var command in commands)
            await CommandAsync(command, command);
        foreach (var command in (string[])["get --prefix json/", "search value", "diff --from 1"])
            await CommandAsync($"{command}, on a terminal", command, isOnTerminal: true);
        await CallsAsync("ListAsync", async () => await client.ListAsync("json/").CountAsync());
        await CallsAsync("ViewAsync", async () => await (await client.ViewAsync("json/")).DisposeAsync());
        await CommandAsync("lock --show of a name that has those keys", "lock json --show");
        var range = Do.GetPrefix("json/").Range;
        var deleted = await client.DeleteAsync(new DeleteOperation(range));
        await CallsAsync("WatchAsync over REST of their deletion, with the previous values", async () =>
        {
            await using var rest = new LutraClient(client.Options with { Transport = LutraTransport.Rest });
            await rest.WatchAsync(new WatchOperation(range, deleted.Revision, ReturnPrevious: true))
                .FirstAsync(batch => !batch.Events.IsEmpty);
        });
        await CommandAsync("import, with its check and review", "import export.jsonl");
    }

    private async Task MeasureOtherShapesAsync()
    {
        var document = JsonOf(fields: 40, "a \"quoted\" value");
        await ManyAsync(keys / 10, async number => await client.PutAsync($"escaped/{number}", document));
        await CommandAsync("search of JSON with escapes", "search x --prefix escaped/");
        var before = await client.PutAsync("mark", "");
        await ManyAsync(keys / 10, async number => await client.PutAsync($"escaped/{number}", document.Replace("Field20", "Other")));
        await CommandAsync("diff of changed values, on a terminal", $"diff --prefix escaped/ --from {before.Revision}", isOnTerminal: true);
        var bytes = new byte[1024];
        new Random(1).NextBytes(bytes);
        await ManyAsync(keys, async number => await client.PutAsync($"binary/{number}", bytes));
        await CommandAsync("get --prefix of binary values", "get --prefix binary/");
        var lines = string.Concat(Enumerable.Repeat("name: otter é\n", 70));
        await ManyAsync(keys, async number => await client.PutAsync($"lines/{number}", lines));
        await CommandAsync("get --prefix of values with many lines", "get --prefix lines/");
        await ManyAsync(keys, async number => await client.PutAsync($"leased/{number}", "value", TimeSpan.FromHours(1)));
        await CommandAsync("export of keys that each have a lease", "export --prefix leased/ leased.jsonl");
        await CommandAsync("del --prefix of those", "del --prefix leased/ --yes");
        await CommandAsync("import of keys that each have a time to live", "import leased.jsonl");
        var ofConsul = Enumerable.Range(0, keys).Select(number => new { key = $"consul/{number}", flags = 0, value = "dmFsdWU=" });
        await File.WriteAllTextAsync(Path.Combine(cluster.Folder, "consul.json"), JsonSerializer.Serialize(ofConsul));
        await CommandAsync("import of an export of Consul", "import consul.json");
    }

    private async Task MeasureRepairsAsync()
    {
        await ManyAsync(keys, async number => await client.PutAsync($"repaired/{number}", "good"));
        var good = await client.PutAsync("mark", "");
        await ManyAsync(keys, async number => await client.PutAsync($"repaired/{number}", "bad"));
        await CommandAsync("revert of overwritten keys", $"revert --prefix repaired/ --to {good.Revision} --yes");
        await CallsAsync("readers of those in pages, each at its own revision", () => ManyAsync(Callers * 2, async reader =>
        {
            var page = Do.GetPrefix("repaired/") with { Revision = new(good.Revision.Value + reader), Limit = 500, KeysOnly = true };
            while (await client.RangeAsync(page) is { More: true, KeyValues: [.., var last] })
                page = page with { Range = page.Range with { From = (byte[])[.. last.Key.Span, 0] } };
        }));
    }

    private async Task MeasureLargeValuesAsync()
    {
        await ManyAsync(keys, async number => await client.PutAsync($"mixed/a{number}", "small"));
        await ManyAsync(keys / 200, async number => await client.PutAsync($"mixed/b{number}", new string('v', 1 << 20)));
        await CommandAsync("export of values of 1 MiB after small ones", "export --prefix mixed/");
        await CommandAsync("the same over REST", "export --prefix mixed/ --transport rest");
        await ManyAsync(keys / 80, async number => await client.PutAsync($"slow/{number}", new string('v', 24_000)));
        await using var link = new SlowLink(cluster.Url(0), SlowBytesPerSecond);
        await CommandAsync("export of values of 24 KB at 16 Mbit/s", $"export --prefix slow/ --endpoints {link.Address}");
    }

    private async Task MeasureReviewsAsync()
    {
        var settings = Math.Clamp(keys / 10, 1, SettingsMax);
        await CallsAsync("ApplySettingsAsync", async () => await client.ApplySettingsAsync("shop/", JsonOf(settings, "the old value")));
        await File.WriteAllTextAsync(Path.Combine(cluster.Folder, "shop.json"), JsonOf(settings, "the new value"));
        await CommandAsync("apply, with its review, on a terminal", "apply shop.json --prefix shop/ --yes", isOnTerminal: true);
        await CommandAsync("cp, with its review", "cp shop/ copy/ --yes");
        await CommandAsync("run with those settings", "run --prefix shop/ -- true");
        await CommandAsync("the same with a registration", "run --prefix shop/ --register services/a=here --deregister-delay 0 -- sleep 1");
        await CommandAsync("run with their file", "run --file shop.json -- true");
    }

    private Task MeasureOptionsAsync() => CallsAsync($"{Reloads} changes of those settings, tried on a host's options", async () =>
    {
        var builder = Host.CreateEmptyApplicationBuilder(settings: null);
        builder.Configuration.AddLutra(client, "shop/", reloadOnChange: true);
        builder.Services.Configure<Dictionary<string, string>>(builder.Configuration);
        using var host = builder.Build();
        await host.StartAsync();
        var options = host.Services.GetRequiredService<IOptionsMonitor<Dictionary<string, string>>>();
        for (var change = 0; change < Reloads; change++)
        {
            await client.PutAsync("shop/Field0", $"{change}");
            await Poll.UntilAsync(() => options.CurrentValue["Field0"] == $"{change}");
        }

        await host.StopAsync();
    });

    private async Task MeasureUpdatesAsync()
    {
        await CallsAsync("IncrementAsync of one counter", () => ManyAsync(keys, async _ => await client.IncrementAsync("counter")));
        await CallsAsync(
            "IncrementAsync of a rate limit",
            () => ManyAsync(keys / 10, async _ => await client.IncrementAsync("calls", TimeSpan.FromHours(1))));
        await CallsAsync("UpdateJsonAsync that keeps unknown members", () => ManyAsync(keys / 10, async number =>
        {
            await client.PutAsync($"stock/{number}", """{"Count":1,"Place":"top shelf"}""");
            await client.UpdateJsonAsync<Stock>($"stock/{number}", stock => new Stock(stock!.Count + 1));
        }));
        Stock[] stocks = [.. Enumerable.Range(0, keys).Select(count => new Stock(count))];
        await CallsAsync($"{Reloads} puts and gets of a JSON list", () => ManyAsync(Reloads, async number =>
        {
            await client.PutJsonAsync($"list/{number}", stocks);
            await client.GetJsonAsync<Stock[]>($"list/{number}");
        }));
    }

    private async Task MeasureFullQuotaAsync()
    {
        await File.WriteAllTextAsync(Path.Combine(cluster.Folder, "quotas.yaml"), "quotas: [{prefix: binary/, bytes: 1}]");
        await CommandAsync("auth apply of a quota that is already full", "auth apply quotas.yaml --yes");
        await CallsAsync("locks in that prefix", () => ManyAsync(
            keys / 10, async number => await (await client.Locks.AcquireAsync($"binary/locks/{number}")).DisposeAsync()));
    }

    private async Task MeasureUsersAsync()
    {
        var users = keys / 20;
        await ChangeAsync(new AddUser("root", Password), new GrantRole("root", "root"), new AddRole("wide"));
        await ManyAsync(RangesOfRole, number => ChangeAsync(
            new GrantPermission("wide", new Permission(PermissionKind.ReadWrite, Do.GetPrefix($"team{number}/").Range))));
        await ManyAsync(users, number => ChangeAsync(new AddUser($"user{number}", Password), new GrantRole($"user{number}", "wide")));
        await ChangeAsync(new EnableAuth());
        await CallsAsync($"a put by each user of a role with {RangesOfRole} ranges", () => ManyAsync(users, async number =>
        {
            await using var user = new LutraClient(client.Options with { Credentials = new($"user{number}", Password) });
            await user.PutAsync("team1/key", "value");
        }));
        await File.WriteAllLinesAsync(Path.Combine(cluster.Folder, "lines"), Enumerable.Repeat("lutra get team1/key", keys / 100));
        await CommandAsync("shell, piped commands of a user", $"shell --user root:{Password} <lines");
    }

    private async ValueTask ChangeAsync(params AuthChange[] changes)
    {
        foreach (var change in changes)
            await client.Users.ChangeAsync(change);
    }

    /// <param name="words">For a shell in the cluster's folder.</param>
    private Task CommandAsync(string row, string words, bool isOnTerminal = false) => RowAsync(row, async () =>
    {
        var program = string.Join(' ', LutraProcess.CommandOf(Path.GetFullPath(lutra)).Select(word => $"'{word}'"));
        var timed = $"LUTRA_ENDPOINTS={cluster.Endpoints} /usr/bin/time -o usage -f '%U %S %M' {program} {words}";
        var run = isOnTerminal ? "script -qec \"$1\" /dev/null" : "sh -c \"$1\"";
        var script = $"cd \"$0\" && {run} </dev/null >/dev/null 2>errors || {{ cat errors; exit 1; }}; cat usage";
        var usage = await Programs.RunAsync("sh", "-c", script, cluster.Folder, timed);
        var numbers = Array.ConvertAll(usage.Split(' '), number => double.Parse(number, CultureInfo.InvariantCulture));
        return ((numbers[0] + numbers[1]) * 1000, (long)numbers[2] >> 10);
    });

    private Task CallsAsync(string row, Func<Task> calls) => RowAsync(row, async () =>
    {
        var before = Environment.CpuUsage.TotalTime;
        await calls();
        return ((Environment.CpuUsage.TotalTime - before).TotalMilliseconds, 0);
    });

    private async Task RowAsync(string row, Func<Task<(double ClientMillis, long CommandMib)>> work)
    {
        Console.Error.WriteLine($"{keys} keys: {row}");

        // Resets the peak of the node's memory.
        await File.WriteAllTextAsync($"/proc/{cluster.Process(0).Id}/clear_refs", "5");
        var before = cluster.CpuTime;
        var (clientMillis, commandMib) = await work();
        costs[row] = new Cost(clientMillis, (cluster.CpuTime - before).TotalMilliseconds, commandMib, cluster.PeakBytes >> 20);
    }

    private readonly record struct Cost(double ClientMillis, double NodeMillis, long CommandMib, long NodeMib);

    private sealed record Stock(int Count);
}
