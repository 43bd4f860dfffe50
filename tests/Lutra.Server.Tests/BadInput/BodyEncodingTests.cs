using System.Buffers;
using System.Text;
using Lutra.Server.Transport.Port;

namespace Lutra.Server.Tests.BadInput;

public sealed class BodyEncodingTests
{
    [Fact]
    public async Task Every_JSON_parser_names_a_wrong_encoding()
    {
        await using var node = await LutraNode.StartInMemoryAsync();
        await using var server = await LutraServer.StartAsync(node, new LutraServerOptions { Address = "127.0.0.1:0" });
        using var http = new HttpClient { BaseAddress = new Uri($"http://{server.Address}") };
        (string Method, string Path, string Json)[] requests =
        [
            ("PUT", "/key/a", """{"value":"grün"}"""),
            ("PUT", "/key/a", """{"grün":"a"}"""),
            ("POST", "/txn", """{"then":[{"put":{"key":"a","value":"grün"}}]}"""),
            ("POST", "/compact", """{"grün":1}"""),
            ("POST", "/v3/auth/role/add", """{"name":"grün"}"""),
            ("POST", "/v3/lease/keepalive", """{"ID":"grün"}"""),
        ];
        foreach (var (method, path, json) in requests)
        {
            foreach (var encoding in new[] { Encoding.Latin1, Encoding.Unicode })
            {
                using var request = new HttpRequestMessage(new HttpMethod(method), path) { Content = new ByteArrayContent(encoding.GetBytes(json)) };
                using var response = await http.SendAsync(request);
                Assert.Contains("is not UTF-8 text", await response.Content.ReadAsStringAsync(), StringComparison.Ordinal);
            }
        }
    }

    [Fact]
    public void The_beginning_of_a_body_may_end_within_a_character() =>
        Assert.False(Utf8Text.IsOtherEncoding(new ReadOnlySequence<byte>("[\"ü\", \"🦦"u8[..^1].ToArray())));
}
