using Lutra.Cli.Commands.Etcd;
using Lutra.Cli.Commands.Serve;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Tests.Serve;

public sealed class IgnoredVariablesTests
{
    [Theory]
    [InlineData("ETCD_LISTEN_CLIENT_URLS", "run 'lutra etcd'")]
    [InlineData("ETCD_ADVERTISE_CLIENT_URLS", "run 'lutra etcd'")]
    [InlineData("ETCD_ROOT_PASSWORD", "does not enable authentication. .* set LUTRA_INITIAL_ROOT_PASSWORD\\.")]
    [InlineData("ETCD_ROOT_PASSWORD_FILE", "set LUTRA_INITIAL_ROOT_PASSWORD_FILE\\.")]
    public void Serve_warns_of_a_variable_that_it_ignores(string variable, string advice)
    {
        var warning = Assert.Single(WarningsOfServe(variable));
        Assert.Matches($"^{variable} is ignored.*{advice}", warning);
        Assert.DoesNotContain("hunter2", warning, StringComparison.Ordinal);
    }

    [Fact]
    public void The_variables_that_Kubernetes_sets_for_a_service_called_etcd_are_no_mistake() => Assert.Empty(WarningsOfServe("ETCD_PORT"));

    [Fact]
    public void In_etcds_place_the_password_gets_a_warning_until_the_advice_is_followed()
    {
        var variables = new Dictionary<string, string>
        {
            ["ETCD_LISTEN_CLIENT_URLS"] = "http://localhost:2379",
            ["ETCD_ADVERTISE_CLIENT_URLS"] = "http://localhost:2379",
            ["ETCD_ROOT_PASSWORD"] = "hunter2",
        };
        Assert.StartsWith("ETCD_ROOT_PASSWORD ", Assert.Single(EtcdCommand.Parse([], variables, []).Warnings), StringComparison.Ordinal);

        variables["LUTRA_INITIAL_ROOT_PASSWORD"] = "";
        Assert.Contains(" is empty", EtcdCommand.Parse([], variables, []).Warnings[^1], StringComparison.Ordinal);

        variables["LUTRA_INITIAL_ROOT_PASSWORD"] = "hunter2";
        var options = EtcdCommand.Parse([], variables, []);
        Assert.Empty(options.Warnings);
        Assert.Equal("hunter2", options.Node.Get(OptionTable.InitialRootPassword));
    }

    private static IReadOnlyList<string> WarningsOfServe(string variable) =>
        IgnoredVariables.Of(new LutraNodeOptions { Mode = NodeMode.Serve }, name => name == variable ? "hunter2" : null);
}
