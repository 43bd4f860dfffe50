using System.Text;
using System.Text.Json;
using Lutra.Node.Api.Reports;
using Lutra.Node.Model.Options;
using Lutra.Protocol.Operators;
using Lutra.Server.Doctor;
using Lutra.Server.Doctor.Checks;

namespace Lutra.Server.Tests.Doctor;

/// <summary>What <c>lutra doctor</c> and the console say about a cluster.</summary>
public sealed class ClusterCheckTests
{
    private const long Now = 1_000_000_000_000, Day = 86_400_000;
    private const string Healthy = """
        "leader":"1","role":"follower","health":"ok","version":"0.2.0","now":1000000000000,"up_seconds":100,"last_snapshot":999999999000,
        "disk_free":500000000000,"disk_total":1000000000000
        """;

    [Fact]
    public void A_healthy_cluster_has_no_findings() => Assert.Empty(Check(Healthy, Healthy, Healthy));

    [Fact]
    public void A_few_elections_are_no_finding() => Assert.Empty(Check(Healthy, Healthy + ",\"recent_elections\":3", Healthy));

    [Fact]
    public void A_finding_is_sent_with_its_code_and_subject()
    {
        var reply = new DoctorReply(3, 2, [.. Check(Healthy, null, Healthy)]);
        var sent = JsonSerializer.SerializeToElement(reply, OperatorJson.Default.DoctorReply).GetProperty("findings")[0];
        Assert.Equal("unreachable 2", $"{sent.GetProperty("code")} {sent.GetProperty("subject")}");
    }

    [Theory]
    [InlineData("\"disk_full\":true", "The disk of node 2 is full.")]
    [InlineData("\"disk_free\":1000000000", "The disk of node 2 is nearly full: 954 MiB of 931 GiB are free.")]
