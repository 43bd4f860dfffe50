using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Clients;

/// <summary>Builds Go programs with Debian's copy of etcd's client.</summary>
internal static class GoProgram
{
    private const string GoPath = "/usr/share/gocode";

    /// <summary>Returns the path of the program, which is beside the tests.</summary>
    public static string Build(string source, string name)
    {
        Tools.Require("go");
        if (!Directory.Exists($"{GoPath}/src/go.etcd.io/etcd/clientv3"))
            Tools.Missing("golang-etcd-server-dev is not installed", "go");
        var program = Path.Combine(AppContext.BaseDirectory, name);

        // Debian has version 3.4, and the packages moved in 3.5.
        File.WriteAllText($"{program}.go", File.ReadAllText(source)
            .Replace("etcd/client/v3", "etcd/clientv3", StringComparison.Ordinal)
            .Replace("etcd/client/pkg/v3", "etcd/pkg", StringComparison.Ordinal)
            .Replace("etcd/api/v3/", "etcd/etcdserver/api/", StringComparison.Ordinal));
        var (code, errors) = Tool.Run("env", "GO111MODULE=off", $"GOPATH={GoPath}", "go", "build", "-o", program, $"{program}.go");
        Assert.True(code == 0, errors);
        return program;
    }
}
