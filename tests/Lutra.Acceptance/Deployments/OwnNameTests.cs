using Lutra.Acceptance.Links;
using Lutra.Acceptance.Processes;

namespace Lutra.Acceptance.Deployments;

/// <summary>Three machines whose /etc/hosts maps their own name to 127.0.1.1, as the installers of Debian and Ubuntu write it.</summary>
[Collection(NamespaceNetwork.Collection)]
public sealed class OwnNameTests : IDisposable
{
    private const string Explanation =
        "db1:2380 resolves to 127.0.1.1 on this machine, so nodes on other machines cannot connect. "
        + "To let them, set --peer-listen=0.0.0.0:2380.";

    private readonly NamespaceNetwork network = NamespaceNetwork.Create(3);
    private readonly ProcessFolder folder = new();

    public void Dispose()
    {
        folder.Dispose();
        network.Dispose();
    }

    [Theory]
    [InlineData("operating/tls.md", "lutra cert secret")]
    [InlineData("operating/members.md", "--auto-membership")]
    public async Task The_commands_of_the_manual_form_a_cluster(string page, string containing)
    {
        await File.WriteAllTextAsync(Path.Combine(folder.Path, "peer.secret"), await LutraProcess.LineAsync("cert", "secret"));
        var command = Manual.Commands(page, containing).Split("lutra serve ")[1];
        var words = command.Split([' ', '\\', '\n'], StringSplitOptions.RemoveEmptyEntries);
        LutraProcess[] nodes =
        [
            .. Enumerable.Range(1, 3).Select(number => Start(number, ["serve", .. words.Select(word => word switch
            {
                "--id=1" => $"--id={number}",
                "--peer-addr=db1:2380" => $"--peer-addr=db{number}:2380",
                _ => word,
            })])),
        ];

        foreach (var node in nodes)
        {
            await node.UntilOutputAsync("is the leader in term");
            Assert.DoesNotContain("127.0.1.1", node.Output, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task A_node_that_listens_only_on_loopback_says_so_in_its_log_in_status_and_in_doctor()
    {
        var node = Start(1, "serve", "--id=1", "--peer-addr=db1:2380", "--insecure-listen", "--peers=1=db1:2380,2=db2:2380,3=unknown:2380");
        await node.UntilOutputAsync(Explanation);
        await node.UntilOutputAsync("(the name unknown cannot be resolved");
        foreach (var command in (string[])["status", "doctor"])
        {
            var asked = Start(1, command, "--timeout=60");
            await asked.ExitedAsync(TimeSpan.FromMinutes(3));
            Assert.Contains(Explanation, string.Join(' ', asked.Output.Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries)));
        }
    }

    private LutraProcess Start(int number, params string[] arguments)
    {
        var hosts = Path.Combine(folder.Path, $"hosts-{Guid.NewGuid()}");
        var machines = Enumerable.Range(1, 3).Select(each => $"{(each == number ? "127.0.1.1" : network.HostOf(each - 1))} db{each}");
        File.WriteAllLines(hosts, ["127.0.0.1 localhost", .. machines]);

        // "ip netns exec" also makes a mount namespace.
        const string Script = """mount --bind "$1" /etc/hosts; mount --bind /dev/null /etc/resolv.conf; cd "$2"; shift 2; exec "$@" """;
        return folder.Add(LutraProcess.Under([.. network.EnterOf(number - 1), "sh", "-ec", Script, "sh", hosts, folder.Path], arguments));
    }
}
