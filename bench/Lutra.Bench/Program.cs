using Lutra.Bench;
using Lutra.Bench.Aged;
using Lutra.Bench.Compare;
using Lutra.Bench.Following;
using Lutra.Bench.Load;
using Lutra.Bench.Neighbours;
using Lutra.Bench.Peers;
using Lutra.Bench.Slow;
using Lutra.Bench.Width;

// Each benchmark measures Lutra beside a peer or a stated limit in the same run, and prints the ratio. See bench/README.md.
return args switch
{
    ["commit", ..] => await CommitBench.RunAsync(),
    ["caches", ..] => await CacheBench.RunAsync(),
    ["json", ..] => JsonBench.Run(),
    ["rest", var lutra] => await RestBench.RunAsync(lutra),
    ["lock", var lutra] => await LockBench.RunAsync(lutra),
    ["idle", var lutra] => await IdleBench.RunAsync(lutra),
    ["watchers", var lutra, .. var rest] => await WatchersLoad.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["leases", var lutra, .. var rest] => await LeasesLoad.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["growth", var lutra, .. var rest] => await GrowthBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["width", var lutra, .. var rest] => await WidthBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["users", var lutra, .. var rest] => await UsersBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["access-log", var lutra, .. var rest] => await AccessLogBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["compare", var lutra, .. var rest] => await CompareBench.RunAsync(lutra, rest),
    ["stages", var lutra] => await StagesBench.RunAsync(lutra),
    ["cold", var lutra, .. var rest] => await new ColdBench(LoadOptions.Parse(rest)).RunAsync(lutra),
    ["aged", var lutra, .. var rest] => await AgedBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["peers", var lutra, .. var rest] => await PeersBench.RunAsync(lutra, rest),
    ["kubernetes", var lutra, ("etcd" or "lutra") and var store, .. var rest] => await KubernetesBench.RunAsync(lutra, store, rest),
    ["recovery", var lutra, .. var rest] => await RecoveryBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["slow", var lutra, .. var rest] => await SlowBench.RunAsync(lutra, rest),
    ["scale", var lutra, .. var rest] => await ScaleBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["backup", var lutra, .. var rest] => await BackupBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["follow", var lutra, "lag", .. var rest] => await LagBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["follow", var lutra, "cost", .. var rest] => await SourceCostBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["follow", var lutra, "large", .. var rest] => await LargeSourceBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["follow", var lutra, "back", .. var rest] => await WayBackBench.RunAsync(lutra, LoadOptions.Parse(rest)),
    ["noisy-neighbours", var lutra, .. var rest] => await NoisyNeighbours.RunAsync(lutra, NoiseOptions.Parse(rest)),
    ["noise", var endpoints, .. var rest] => await new Generator(endpoints.Split(','), NoiseOptions.Parse(rest)).RunAsync(),
    ["echo", var port] => await EchoServer.RunAsync(int.Parse(port, System.Globalization.CultureInfo.InvariantCulture)),
    _ => Usage(),
};

static int Usage()
{
    Console.Error.WriteLine("bench/run compare | kubernetes etcd | kubernetes lutra | recovery | scale | backup | noisy-neighbours | "
        + "peers | stages | growth | width | aged | cold | access-log | slow | json | "
        + "follow lag | follow cost | follow large | follow back | commit | caches | rest | lock | idle | watchers | leases | users");
    return 2;
}
