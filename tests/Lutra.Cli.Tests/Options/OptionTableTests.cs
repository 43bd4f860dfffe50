using Lutra.Cli.Commands.Etcd;
using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Options;
using Lutra.Node.Model.Options;
using Lutra.Server;

namespace Lutra.Cli.Tests.Options;

public sealed class OptionTableTests
{
    private static readonly OptionInfo[] rows =
        [.. typeof(OptionTable).GetFields().Select(field => field.GetValue(null)).OfType<OptionInfo>()];

    [Fact]
    public void Every_property_exists()
    {
        Type[] types = [.. typeof(LutraNodeOptions).Assembly.GetTypes(), .. typeof(LutraServer).Assembly.ExportedTypes];
        Assert.All(rows.Select(option => option.Property).OfType<string>(), property =>
        {
            var path = property.Split('=')[0].Split('.');
            var owner = Array.Find(types, type => path.Length > 1 && type.Name == path[0]);
            var type = owner ?? typeof(LutraNodeOptions);
            Assert.NotNull(path.Skip(owner is null ? 0 : 1).Aggregate((Type?)type, (at, name) => at?.GetProperty(name)?.PropertyType));
        });
    }

    [Fact]
    public void Every_setting_exists() => Assert.All(rows.Select(option => option.Setting).OfType<string>(), setting =>
    {
        var (section, name) = setting.Split('.') is [var first, var second] ? (first, second) : ("Node", setting);
        var source = File.ReadAllText(Path.Combine(Repository.Root(), "src", "Lutra.Extensions.Node", $"Lutra{section}Settings.cs"));
        Assert.Matches($@"public \S+ {name}\s+{{\s+get", source);
    });

    [Fact]
    public void Options_are_equal_if_their_values_are()
    {
        var (defaults, spelled) = (new LutraNodeOptions(), new LutraNodeOptions { BcryptCost = 10, PeerAddress = null });
        Assert.Equal((defaults, defaults.GetHashCode()), (spelled, spelled.GetHashCode()));
        Assert.NotEqual(defaults, defaults with { BcryptCost = 11 });
    }

    [Fact]
    public void Every_name_for_etcd_is_one_of_its_flags() => Assert.All(
        rows.Where(option => option.Etcd != option.Key), option => Assert.NotNull(EtcdFlags.Find(option.Etcd.Split('=')[0])));

    [Theory]
    [InlineData("election-timeout", "3000", 3000)]
    [InlineData("election-timeout", "3s", 3000)]
    [InlineData("election-timeout", "1.1s", 1100)]
    [InlineData("heartbeat-interval", "290ms", 290)]
    [InlineData("election-timeout", "2m", null)]
    [InlineData("auth-token-ttl", "1h", 3600)]
    [InlineData("auth-token-ttl", "1500ms", null)]
    [InlineData("bcrypt-cost", "10s", null)]
    public void A_time_may_have_a_unit(string key, string text, int? number) =>
        Assert.Equal($"{number}", $"{rows.Single(row => row.Key == key).Parse(text)}");

    [Theory]
    [InlineData("leader-priority", -101, -100, 100, 101)]
    [InlineData("heartbeat-interval", 9, 10, 200, 201)]
    [InlineData("election-timeout", 499, 500, 60_000, 60_001)]
    [InlineData("request-timeout", 99, 100, 600_000, 600_001)]
    [InlineData("bcrypt-cost", 3, 4, 31, 32)]
    [InlineData("auth-token-ttl", 0, 1, int.MaxValue, -1)]
    [InlineData("memory-limit", 1, 0, 256 << 20, (256 << 20) - 1)]
    [InlineData("quota", -1, 0, int.MaxValue, int.MinValue)]
    [InlineData("memtable-size", 0, 64 << 10, int.MaxValue, -1)]
    [InlineData("segment-size", 3584, 4 << 20, int.MaxValue - 511, 5_000_000)]
    public void The_command_line_and_the_library_accept_the_same_values(string key, int refused, int low, int high, int alsoRefused)
    {
        var option = rows.Single(row => row.Key == key);
        foreach (var value in new[] { low, high })
        {
            Assert.Empty(ErrorsOfServe(option, value));
            Assert.Empty(ErrorsOfLibrary(option, value));
        }

        foreach (var value in new[] { refused, alsoRefused })
        {
            Assert.Contains(option.Flag, Assert.Single(ErrorsOfServe(option, value)), StringComparison.Ordinal);
            Assert.Contains(option.Property!, Assert.Single(ErrorsOfLibrary(option, value)), StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("memtable-size", 1024)]
    [InlineData("segment-size", 1 << 20)]
    public void Only_the_library_accepts_sizes_that_are_meant_for_tests(string key, int value)
    {
        var option = rows.Single(row => row.Key == key);
        Assert.Empty(ErrorsOfLibrary(option, value));
        Assert.Contains(option.Flag, Assert.Single(ErrorsOfServe(option, value)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_size_beyond_its_property_is_refused() => Assert.Equal(
        [
            "--memtable-size is \"4294967297\", but must be a number of bytes, with or without a unit such as MiB, "
            + "from 64KiB to 2147483647 bytes.",
        ],
        ErrorsOfServe(OptionTable.MemtableSize, (1L << 32) + 1));

    [Fact]
    public void A_node_must_admit_at_least_one_request() =>
        Assert.Equal(["RequestsMax is 0, but must be at least 1."], new LutraNodeOptions { RequestsMax = 0 }.Errors());

    [Fact]
    public void A_value_that_looks_like_a_flag_is_quoted_unchanged() => Assert.StartsWith(
        "Address is \"a --dir\"", Assert.Single(new LutraNodeOptions { Address = "a --dir" }.Errors()), StringComparison.Ordinal);

    [Fact]
    public void The_help_states_the_bounds()
    {
        Assert.EndsWith("from 10 to 10000 milliseconds [default: 100]", OptionTable.HeartbeatInterval.Help, StringComparison.Ordinal);
        Assert.EndsWith("from 1s to 30d [default: 1h]", OptionTable.FollowCompareInterval.Help, StringComparison.Ordinal);
        Assert.Contains("Must be at least 4MiB and a multiple of 512", OptionTable.SegmentSize.Help, StringComparison.Ordinal);
    }

    private static List<string> ErrorsOfServe(OptionInfo option, long value)
    {
        var errors = new List<string>();
        ServeOptions.From(new OptionSource(new Dictionary<string, string> { [option.Key] = $"{value}" }, _ => null, null, errors), errors);
        return errors;
    }

    private static IReadOnlyList<string> ErrorsOfLibrary(OptionInfo option, int value)
    {
        var options = new LutraNodeOptions();
        var property = typeof(LutraNodeOptions).GetProperty(option.Property!)!;
        var unit = option == OptionTable.AuthTokenTtl ? TimeSpan.FromSeconds(1) : TimeSpan.FromMilliseconds(1);
        property.SetValue(options, property.PropertyType == typeof(TimeSpan) ? unit * value : value);
        return options.Errors();
    }
}
