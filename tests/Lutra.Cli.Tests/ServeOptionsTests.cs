using System.Text;
using Lutra.Cli.Commands.Serve;
using Lutra.Cli.Options;
using Lutra.Node.Model.Options;

namespace Lutra.Cli.Tests;

public sealed class ServeOptionsTests
{
    private readonly List<string> errors = [];

    [Fact]
    public void Without_options_it_is_a_single_node_on_the_default_address()
    {
        var options = From([], []);
        Assert.Empty(errors);
        Assert.Equal(
            ("1", false, "localhost:2379", "lutra-data", 0),
            (options.Node.Label, options.Node.LabelGiven, options.Api.Address, options.Node.Directory, options.Node.Peers.Count));
    }

    [Fact]
    public void A_host_name_as_the_address_is_refused_with_the_option_that_it_needs()
    {
        From(new() { ["addr"] = "db1:2479" }, []);
        Assert.Contains("--listen=0.0.0.0:2479", Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void Flags_override_the_environment_which_overrides_the_file()
    {
        var file = FileOf("addr = localhost:1\ncluster = file\ndir = from-file");
        var options = From(new() { ["addr"] = "localhost:3" }, new() { ["LUTRA_ADDR"] = "localhost:2", ["LUTRA_CLUSTER"] = "environment" }, file);
        Assert.Empty(errors);
        Assert.Equal(("localhost:3", "environment", "from-file"), (options.Node.Address, options.Node.ClusterName, options.Node.Directory));
    }

    [Fact]
    public void The_history_is_limited_in_days_and_bytes()
    {
        var node = From(new() { ["auto-compaction-retention"] = "30d", ["auto-compaction-size"] = "2GiB" }, []).Node;
        Assert.Empty(errors);
        Assert.Equal((TimeSpan.FromDays(30), 2L << 30), (node.HistoryRetention, node.HistoryRetentionBytes));
    }

    [Theory]
    [InlineData("30d", 720)]
    [InlineData("36h", 36)]
    [InlineData("1d12h", 36)]
    [InlineData("1.5d", 36)]
    [InlineData("+2 d", 48)]
    [InlineData("1e+2d", 2400)]
    [InlineData("-1d", null)]
    [InlineData("NaNd", null)]
    [InlineData("36501d", null)]
    [InlineData("7", null)]
    [InlineData("0d", null)]
    [InlineData("0s", null)]
    public void The_retention_of_a_backup_needs_a_unit(string text, int? hours)
    {
        var options = From(new() { ["backup-to"] = "backup", ["backup-retention"] = text }, []);
        Assert.Equal(hours, errors is [var error] && error.StartsWith("--backup-retention is", StringComparison.Ordinal) ? null : (int)options.Node.Backup!.Retention.TotalHours);
    }

    [Theory]
    [InlineData("follow-user=root:x", "--follow-user needs --follow.")]
    [InlineData("follow=,", "--follow is empty.")]
    [InlineData("follow=ftp://localhost:1", "--follow: 'ftp://localhost:1' is not a valid endpoint")]
    [InlineData("follow=localhost:1 follow-user=root", "--follow-user must be NAME:PASSWORD.")]
    [InlineData("follow=localhost:1 follow-cert=client.crt", "--follow-cert and --follow-key must be given together.")]
    [InlineData("follow=http://localhost:1 follow-cacert=ca.crt", "--follow: localhost:1 has the scheme http")]
    [InlineData("follow=localhost:1 follow-compare-interval=1ms", "--follow-compare-interval is")]
    [InlineData("follow=localhost:1 initial-root-password=x", "--initial-root-password and --follow cannot be combined")]
    public void Options_for_following_that_would_not_work_are_refused(string flags, string error)
    {
        From(flags.Split(' ').Select(flag => flag.Split('=')).ToDictionary(flag => flag[0], flag => flag[1]), []);
        Assert.StartsWith(error, Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void All_errors_are_reported_with_value_and_origin()
    {
        From(new() { ["heartbeat-interval"] = "fast", ["log-format"] = "xml" }, new() { ["LUTRA_JOIN"] = "perhaps" }, FileOf("segment-size = 1\nspeed = 7\nnonsense"));
        Assert.Contains(errors, error => error.StartsWith("--heartbeat-interval is \"fast\"", StringComparison.Ordinal));
        Assert.Contains(errors, error => error.StartsWith("--log-format is \"xml\"", StringComparison.Ordinal));
        Assert.Contains(errors, error => error.StartsWith("LUTRA_JOIN is \"perhaps\"", StringComparison.Ordinal));
        Assert.Contains(errors, error => error.Contains("line 1 is \"1\"", StringComparison.Ordinal));
        Assert.Contains(errors, error => error.Contains("sets \"speed\", but there is no such option", StringComparison.Ordinal));
        Assert.Contains(errors, error => error.Contains("\"nonsense\"", StringComparison.Ordinal));
        Assert.Equal(6, errors.Count);
    }

    [Theory]
    [InlineData("dir = data", "data")]
    [InlineData("dir = data   # on the fast disk", "data")]
    [InlineData("dir=\"my data\" # quoted", "my data")]
    [InlineData("dir = '/a#b'", "/a#b")]
    [InlineData("dir = /a#b", "/a#b")]
    [InlineData("dir =\nid = 1", "lutra-data")]
    [InlineData("--dir = data", "data")]
    [InlineData("LUTRA_DIR = data", "data")]
    [InlineData("\ufeffdir = data", "data")]
    public void Settings_files_have_quotes_comments_and_blank_values(string text, string directory)
    {
        Assert.Equal(directory, From([], [], FileOf(text)).Node.Directory);
        Assert.Empty(errors);
    }

    [Fact]
    public void Settings_files_accept_all_names_of_an_option()
    {
        var options = From([], [], FileOf("node-id = 2\nhttp-addr = localhost:7\npeer_addr = localhost:8"));
        Assert.Equal(("2", "localhost:7", "localhost:8"), (options.Node.Label, options.Node.Address, options.Node.PeerAddress));
        FileOf("id = 1\nnode-id = 2\ndir = \"open\ncluster = 'a' b");
        Assert.Equal(3, errors.Count);
        Assert.Contains("sets \"node-id\" again", errors[0], StringComparison.Ordinal);
        Assert.All(errors[1..], error => Assert.Contains("quote", error, StringComparison.Ordinal));
    }

    [Fact]
    public void A_settings_file_in_another_encoding_is_refused_with_its_name()
    {
        var path = Path.GetTempFileName();
        File.WriteAllBytes(path, Encoding.Latin1.GetBytes("id = 1\ndir = /m\u00fcll"));
        Assert.Null(OptionFile.Read(path, ServeOptions.Names, errors));
        File.Delete(path);
        Assert.StartsWith($"Cannot read {path} after line 1: it is not UTF-8", Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void A_password_file_must_be_text_but_a_peer_secret_may_have_any_bytes()
    {
        var path = Path.GetTempFileName();
        File.WriteAllBytes(path, Encoding.Latin1.GetBytes("gr\u00fcn"));
        var files = OptionValues.Empty.With(OptionTable.PeerSecretFile, path, "secret").With(OptionTable.InitialRootPasswordFile, path, "root");
        var read = SecretSetting.ReadFiles(files, errors);
        File.Delete(path);
        Assert.StartsWith($"root: Cannot read {path}: it is not UTF-8", Assert.Single(errors), StringComparison.Ordinal);

        // Members of 0.10.0 derive their keys from the same text.
        Assert.Equal("gr\ufffdn", read.Get(OptionTable.PeerSecret));
    }

    [Fact]
    public void The_port_variable_of_a_Kubernetes_service_is_ignored() =>
        Assert.Equal("localhost:2379", From([], new() { ["LUTRA_PORT"] = "tcp://10.96.12.7:2379" }).Node.Address);

    [Fact]
    public void An_election_timeout_must_leave_room_for_heartbeats()
    {
        From(new() { ["heartbeat-interval"] = "500", ["election-timeout"] = "1000" }, []);
        Assert.Contains("--election-timeout is 1000", Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void An_address_without_a_host_means_localhost() =>
        Assert.Equal("localhost:8080", From(new() { ["addr"] = ":8080" }, []).Api.Address);

    [Theory]
    [InlineData("", true)]
    [InlineData("true", true)]
    [InlineData("no", false)]
    public void A_switch_without_a_value_is_true(string text, bool expected) => Assert.Equal(expected, From(new() { ["join"] = text }, []).Node.Join);

    [Fact]
    public void A_port_means_localhost_and_peer_ids_mean_adjacent_ports()
    {
        var options = From(new() { ["id"] = "1", ["port"] = "3001", ["peers"] = "2,3" }, []);
        Assert.Empty(errors);
        Assert.Equal(("localhost:3001", null), (options.Node.Address, options.Node.PeerAddress));
    }

    [Fact]
    public void A_raft_address_alone_gets_a_separate_REST_port()
    {
        var options = From(new() { ["id"] = "node1", ["raft-addr"] = "localhost:8000" }, []);
        Assert.Empty(errors);
        Assert.Equal(("localhost:8000", true), (options.Node.PeerAddress, options.Node.ListenForPeers));
        Assert.NotEqual("localhost:8000", options.Node.Address);
        Assert.StartsWith("localhost:80", options.Node.Address, StringComparison.Ordinal);
    }

    [Fact]
    public void The_peer_listen_address_may_differ_from_the_advertised_one()
    {
        var apart = From(new() { ["addr"] = ":1", ["peer-addr"] = "far:2", ["peer-listen"] = ":3" }, []);
        Assert.Equal(("far:2", "localhost:3", true), (apart.Node.PeerAddress, apart.Node.PeerListenAddress, apart.Node.ListenForPeers));
        var together = From(new() { ["addr"] = "far:1", ["listen"] = ":4", ["peer-addr"] = "far:2", ["peer-listen"] = "localhost:4" }, []);
        Assert.False(together.Node.ListenForPeers);
        Assert.Empty(errors);
        From(new() { ["addr"] = ":1", ["peer-listen"] = ":3" }, []);
        Assert.Contains("needs --peer-addr", Assert.Single(errors), StringComparison.Ordinal);
    }

    [Fact]
    public void A_conflicting_address_is_refused()
    {
        From(new() { ["addr"] = ":1", ["port"] = "2", ["peer-addr"] = ":3", ["raft-addr"] = ":4" }, []);
        Assert.Equal(2, errors.Count);
    }

    [Fact]
    public void F01_reading_a_file_stops_after_20_errors()
    {
        FileOf(string.Concat(Enumerable.Repeat("x\n", 100_000)));
        Assert.Equal(21, errors.Count);
        Assert.Contains("was not read", errors[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("cert-file")]
    [InlineData("key-file")]
    [InlineData("peer-cert-file peer-key-file")]
    [InlineData("client-cert-auth cert-file key-file")]
    [InlineData("trusted-ca-file")]
    [InlineData("peer-cert-allowed-cn")]
    [InlineData("cert-file key-file peers")]
    [InlineData("peer-cert-file peer-key-file peer-trusted-ca-file")]
    [InlineData("auto-tls cert-file key-file")]
    [InlineData("peer-auto-tls")]
    [InlineData("client-crl-file cert-file key-file")]
    [InlineData("peer-auto-tls peer-addr peer-cert-file peer-key-file peer-trusted-ca-file")]
    public void Incomplete_TLS_options_are_refused(string names)
    {
        From(names.Split(' ').ToDictionary(name => name, name => name is "client-cert-auth" or "auto-tls" or "peer-auto-tls" ? "true" : "localhost:1"), []);
        Assert.NotEmpty(errors);
        Assert.All(errors, error => Assert.Contains("--", error, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("cert-file key-file", true, false)]
    [InlineData("cert-file key-file peers peer-addr", true, false)]
    [InlineData("cert-file key-file peers peer-cert-file peer-key-file peer-trusted-ca-file", true, true)]
    [InlineData("peers peer-addr peer-cert-file peer-key-file peer-trusted-ca-file", false, true)]
    [InlineData("auto-tls", true, true)]
    [InlineData("peer-auto-tls peer-addr", false, true)]
    [InlineData("auto-tls peer-addr peer-cert-file peer-key-file peer-trusted-ca-file", true, true)]
    public void TLS_options_apply_to_clients_and_peers(string names, bool server, bool peers)
    {
        var options = From(names.Split(' ').ToDictionary(name => name, name => name is "auto-tls" or "peer-auto-tls" ? "true" : "localhost:1"), []);
        Assert.Empty(errors);
        Assert.Equal((server, peers), (options.Tls.Server is not null, options.Node.PeerTls is not null));
    }

    [Theory]
    [InlineData("0.0.0.0:2", "", false)]
    [InlineData("0.0.0.0:2", "insecure-listen", true)]
    [InlineData("0.0.0.0:2", "peer-auto-tls", false)]
    [InlineData("127.0.0.1:2", "", true)]
    public void Peers_are_served_beyond_this_machine_only_with_credentials_or_permission(string listen, string option, bool isAllowed)
    {
        var flags = new Dictionary<string, string> { ["peer-addr"] = "localhost:2", ["peer-listen"] = listen };
        if (option.Length > 0)
            flags[option] = "true";
        From(flags, []);
        Assert.Equal(isAllowed, errors.Count == 0);
    }

    private ServeOptions From(Dictionary<string, string> flags, Dictionary<string, string> environment, OptionFile? file = null) =>
        ServeOptions.From(new OptionSource(flags, environment.GetValueOrDefault, file, errors), errors);

    private OptionFile FileOf(string text)
    {
        var path = Path.GetTempFileName();
        try
        {
            File.WriteAllText(path, text);
            return OptionFile.Read(path, ServeOptions.Names, errors)!;
        }
        finally
        {
            File.Delete(path);
        }
    }
}
