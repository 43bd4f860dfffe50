using Lutra.Abstractions;

namespace Lutra.Client.Tests;

public sealed class HostAndPortTests
{
    [Theory]
    [InlineData("db:2379", "db", "2379")]
    [InlineData(":2379", "", "2379")]
    [InlineData("[::1]:2379", "[::1]", "2379")]
    [InlineData("[::1]", "[::1]", null)]
    [InlineData("db", "db", null)]
    [InlineData("db:", "db", "")]
    [InlineData("", "", null)]
    public void An_address_is_split_at_the_colon_after_its_host(string address, string host, string? port) =>
        Assert.Equal((host, port), HostAndPort.Split(address));

    [Theory]
    [InlineData(":0", "localhost:0")]
    [InlineData("[::1]:65535", "[::1]:65535")]
    [InlineData("db:65536", null)]
    [InlineData("db:-1", null)]
    [InlineData("db:+1", null)]
    [InlineData("db: 1", null)]
    [InlineData("db:", null)]
    [InlineData("[::1]", null)]
    public void A_port_is_a_number_up_to_65535(string address, string? expected) =>
        Assert.Equal(expected, HostAndPort.TryParse(address)?.ToString());
}
