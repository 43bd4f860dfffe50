using System.Text;
using Google.Protobuf;
using Google.Protobuf.Reflection;
using Lutra.Protocol.Etcd;
using Lutra.Server.Etcd.Gateway;
using Lutra.Server.Etcd.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Tests.Etcd;

public sealed class GatewayJsonTests
{
    private static readonly JsonParser Reference = new(JsonParser.Settings.Default.WithIgnoreUnknownFields(true));

    [Theory]
    [InlineData("""{"key":"YQ==","rangeEnd":"\u0059g==","limit":1e3,"revision":"7","keys_only":true}""", null)]
    [InlineData("""{"key":"YQ==","sort_order":"DESCEND","sortTarget":3,"limit":2.0,"revision":null}""", null)]
    [InlineData("""{"unknown":{"key":[1,{}]},"sort_order":"UNKNOWN","key":"YW\nJj"}""", null)]
    [InlineData("""{"limit":-9007199254740993,"revision":9007199254740993}""", """{"limit":"-9007199254740993","revision":"9007199254740993"}""")]
    [InlineData("""{"key":"-_8"}""", """{"key":"+/8="}""")]
    [InlineData("""{"key":"YR==","range_end":"YW\nJ"}""", """{"key":"YQ==","range_end":"YWI="}""")]
    public void A_request_means_the_same_as_to_the_protobuf_parser(string json, string? canonical) =>
        Assert.Equal(Reference.Parse<V3.RangeRequest>(canonical ?? json).ToByteArray(), Parse(V3.RangeRequest.Descriptor, json));

    [Theory]
    [InlineData("9007199254740993")]
    [InlineData("\"\\")]
    [InlineData("{} {}")]
    [InlineData("""{"compare":{}}""")]
    [InlineData("""{"compare":[null]}""")]
    [InlineData("""{"compare":[{"key":"a"}]}""")]
    [InlineData("""{"compare":[{"key":"YQ==="}]}""")]
    [InlineData("""{"compare":[{"key":"YQ==YQ"}]}""")]
    [InlineData("""{"compare":[{"key":"\ud800"}]}""")]
    [InlineData("""{"compare":[{"version":1.5}]}""")]
    [InlineData("""{"compare":[{"version":9223372036854775808}]}""")]
    [InlineData("""{"compare":[{"version":1,"lease":1}]}""")]
    public void A_malformed_request_is_refused(string json) =>
        Assert.Equal(GrpcStatusCode.InvalidArgument, Assert.Throws<GrpcException>(() => Parse(V3.TxnRequest.Descriptor, json)).Code);

    [Fact]
    public void A_large_value_takes_no_more_memory_than_is_reserved_for_it()
    {
        var json = Encoding.UTF8.GetBytes($$"""{"value":"{{Convert.ToBase64String(new byte[1_000_000])}}"}""");
        var shape = V3.PutRequest.Descriptor;
        var before = GC.GetAllocatedBytesForCurrentThread();
        GatewayJson.Parse(shape, new(json));
        Assert.InRange(GC.GetAllocatedBytesForCurrentThread() - before, 0, 2 * json.Length);
    }

    private static byte[] Parse(MessageDescriptor shape, string json) => GatewayJson.Parse(shape, new(Encoding.UTF8.GetBytes(json)));
}
