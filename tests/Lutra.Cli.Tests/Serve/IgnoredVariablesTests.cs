using Lutra.Cli.Commands.Etcd;
using Lutra.Cli.Commands.Serve;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Tests.Serve;

public sealed class IgnoredVariablesTests
{
    [Theory]
    [InlineData("ETCD_LISTEN_CLIENT_URLS", "run 'lutra etcd'")]
    [InlineData("ETCD_ADVERTISE_CLIENT_URLS", "run 'lutra etcd'")]
    public void Serve_warns_of_a_variable_that_it_ignores(string variable, string advice)
    {
        var warning = Assert.Single(WarningsOfServe(variable));
        Assert.Matches($"^{variable} is ignored.*{advice}", warning);
        Assert.DoesNotContain("hunter2", warning, StringComparison.Ordinal);
    }

    [Fact]
    public void The_variables_that_Kubernetes_sets_for_a_service_called_etcd_are_no_mistake() => Assert.Empty(WarningsOfServe("ETCD_PORT"));

    [Theory]
    [InlineData("ETCD_ROOT_PASSWORD", "hunter2", null, "LUTRA_INITIAL_ROOT_PASSWORD,")]
    [InlineData("ETCD_ROOT_PASSWORD_FILE", "/run/password", "yes", "LUTRA_INITIAL_ROOT_PASSWORD_FILE,")]
    [InlineData("ETCD_ROOT_PASSWORD", "", null, "LUTRA_INITIAL_ROOT_PASSWORD,")]
    [InlineData("ETCD_ROOT_PASSWORD", "", "yes", null)]
    public void Bitnamis_password_demands_users_and_enables_none(string variable, string value, string? allowsNone, string? advice)
    {
        var variables = new Dictionary<string, string> { [variable] = value, ["ALLOW_NONE_AUTHENTICATION"] = allowsNone ?? "" };
        var options = EtcdCommand.Parse([], variables, []);
        Assert.Null(options.Node.Get(OptionTable.InitialRootPassword));
        Assert.Equal(advice is not null, options.Api.Auth.Demand is not null);
        Assert.Contains(advice ?? "", options.Api.Auth.Demand?.Refusal(options.Node) ?? "", StringComparison.Ordinal);
    }

    [Fact]
    public void In_etcds_place_an_empty_password_is_refused()
    {
        List<string> errors = [];
        EtcdCommand.Parse([], new Dictionary<string, string> { ["LUTRA_INITIAL_ROOT_PASSWORD"] = "" }, errors);
        EtcdCommand.Parse(["--initial-root-password="], new Dictionary<string, string>(), errors);
        EtcdCommand.Parse([], new Dictionary<string, string> { ["ETCD_INITIAL_ROOT_PASSWORD"] = "" }, errors);
        Assert.Equal(3, errors.Count(error => error.Contains(" is empty", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData("LUTRA_PEER_SECRET")]
    [InlineData("LUTRA_PEER_SECRET_FILE")]
    public void In_etcds_place_a_secret_of_the_peers_is_refused(string variable)
    {
        List<string> errors = [];
        EtcdCommand.Parse([], new Dictionary<string, string> { [variable] = "hunter2" }, errors);
        Assert.StartsWith($"{variable} would protect nothing", Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void A_standby_is_told_to_enable_users_in_its_source()
    {
        var variables = new Dictionary<string, string> { ["ETCD_ROOT_PASSWORD"] = "hunter2", ["LUTRA_FOLLOW"] = "localhost:1" };
        var options = EtcdCommand.Parse([], variables, []);
        Assert.Contains("in the source, with --follow-user", options.Api.Auth.Demand!.Refusal(options.Node), StringComparison.Ordinal);
    }

    private static IReadOnlyList<string> WarningsOfServe(string variable) => IgnoredVariables.Apply(
        ServeOptions.From(new LutraNodeOptions { Mode = NodeMode.Serve }, []), name => name == variable ? "hunter2" : null).Warnings;
}
