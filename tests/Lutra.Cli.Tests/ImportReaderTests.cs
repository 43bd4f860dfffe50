using System.IO.Compression;
using System.Text;
using Lutra.Cli.Input;
using Lutra.Settings.Copies;

namespace Lutra.Cli.Tests;

public sealed class ImportReaderTests
{
    [Theory]
    [InlineData(new byte[] { 0x61 }, new byte[] { 0x62 }, "{\"key\":\"a\",\"value\":\"b\"}")]
    [InlineData(new byte[] { 0xff }, new byte[] { }, "{\"key_base64\":\"/w==\",\"value\":\"\"}")]
    [InlineData(new byte[] { 0x61, 0x0a }, new byte[] { 0xc3, 0xa4 }, "{\"key\":\"a\\n\",\"value\":\"ä\"}")]
    public async Task Any_bytes_survive_writing_and_reading_a_line(byte[] key, byte[] value, string line)
    {
        var written = ExportLine.Write(new KeyValue(key, value, new Revision(2), new Revision(2), 1));
        Assert.Equal($"{line}\n", Encoding.UTF8.GetString(written.Span));
        var read = (await new ImportReader(new MemoryStream(written.ToArray())).ReadAsync(TestContext.Current.CancellationToken))!.Put;
        Assert.Equal(key, read.Key.ToArray());
        Assert.Equal(value, read.Value.ToArray());
    }

    [Theory]
    [InlineData("{", "not valid JSON")]
    [InlineData("{\"key\":\"a\",\"v\\ud800\":\"b\"}", "not valid JSON")]
    [InlineData("""{"key":"a","flags":0,"value":"b!"}""", "Consul")]
    [InlineData("""{"header":{},"count":5}""", "no \"key\"")]
    [InlineData("""[{"key":"a","value":"ODA4MA=="}]""", "could be text, or base64")]
    [InlineData("""{"key":"a","flags":0,"value":"8080","note":""}""", "could be text, or base64")]
    [InlineData("""[{"key":"a","flags":0,"value":"ZGIx","ttl":60}]""", "could be text, or base64")]
    [InlineData("""{"key":"a","value":"b","keys":[]}""", "both a key and a list")]
    [InlineData("""{"key":"a","value":"b","ttl":9000000001}""", "not between")]
    [InlineData("7", "not a JSON object")]
    [InlineData("{\"key\":\"a\"}", "no \"value\"")]
    [InlineData("{\"value\":\"a\"}", "no \"key\"")]
    [InlineData("{\"key\":\"a\",\"key_base64\":\"YQ==\",\"value\":\"b\"}", "two keys")]
    [InlineData("{\"key\":\"a\",\"value\":7}", "not a string")]
    [InlineData("{\"key\":\"a\",\"value\":{\"a\":1}}", "not a string")]
    [InlineData("{\"key\":\"a\",\"value_base64\":\"*\"}", "base64")]
    [InlineData("{\"key\":\"a!\",\"mod_revision\":2}", "base64, as in JSON of etcd")]
    [InlineData("{\"key\":\"\\ud800\",\"value\":\"b\"}", "UTF-8")]
    public async Task An_invalid_line_is_an_error_with_the_reason(string line, string why)
    {
        var refusal = await Assert.ThrowsAsync<ImportException>(() => ReadAsync(Encoding.UTF8.GetBytes(line)));
        Assert.Contains(why, refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("{\"key\":\"a\",\"value\":\"1\"}\n\n{\"key\":\"b\",\"value\":\"2\"}", "a=1@1 b=2@3")]
    [InlineData("[{\"key\":\"a\",\"value\":\"1\"},{\"key\":\"b\",\"value\":\"2\",\"revision\":3}]", "a=1@1 b=2@1")]
    [InlineData("[\n  {\n    \"key\": \"a\",\n    \"value\": \"1\"\n  },\n  {\n    \"key\": \"b\",\n    \"value\": \"2\"\n  }\n]\n", "a=1@2 b=2@6")]
    [InlineData("{\"header\":{\"cluster_id\":1,\"key\":\"x\"},\"kvs\":[{\"key\":\"YQ==\",\"create_revision\":2,\"value\":\"MQ==\"},{\"key\":\"Yg==\"}],\"count\":2}", "a=1@1 b=@1")]
    [InlineData("{\"key\":\"YQ==\",\"create_revision\":2,\"mod_revision\":\"2\",\"version\":1,\"value\":\"MQ==\"}", "a=1@1")]
    [InlineData("{\"revision\":5,\"count\":1,\"more\":false,\"keys\":[{\"key\":\"a\",\"value\":\"1\"}]}", "a=1@1")]
    [InlineData("""[{"key":"a/","flags":0,"value":""},{"key":"a/port","value":"ODA4MA==","flags":7,"namespace":"n"}]""", "a/=@1 a/port=8080@1")]
    [InlineData("""{"key":"a","flags":0,"value":"808","expires":0}""", "a=808@1")]
    [InlineData("""[{"key":"a","value":"8080"},{"key":"b","value":"db.example"}]""", "a=8080@1 b=db.example@1")]
    [InlineData("""{"key":"a","value":"8080"}""", "a=8080@1")]
    [InlineData("""{"header":{"revision":1}}""", "")]
    [InlineData("[]", "")]
    [InlineData("{\"header\":{},\"kvs\":[]}", "")]
    public async Task The_JSON_of_other_tools_is_read(string text, string expected)
    {
        Assert.Equal(expected, await ReadAsync(Encoding.UTF8.GetBytes(text)));
        Assert.Equal(expected, await ReadAsync([0xef, 0xbb, 0xbf, .. Encoding.UTF8.GetBytes(text)]));
        Assert.Equal(expected, await ReadAsync([0xff, 0xfe, .. Encoding.Unicode.GetBytes(text)]));
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionMode.Compress))
            gzip.Write(Encoding.UTF8.GetBytes(text));
        Assert.Equal(expected, await ReadAsync(packed.ToArray()));
    }

    [Theory]
    [InlineData("""{"key":"a","value":"b"}""", true)]
    [InlineData("""[{"key":"a","value":"b"}]""", true)]
    [InlineData("{\"revision\":\"5\",\"count\":\"1\",\"more\":\"false\",\"keys\":[\"a\"]}", false)]
    [InlineData("{\"key\":\"a\",\"value\":\"b\",\"note\":1}\n{\"key\":", true)]
    [InlineData("""{"header":{"cluster_id":1,"revision":2},"kvs":[{"key":"YQ""", true)]
    [InlineData("""{"header":{"cluster_id":1}}""", true)]
    [InlineData("""{"revision":5,"count":1,"more":false,"keys":[{"key":"a"}]}""", true)]
    [InlineData("{\n\"key\": \"a\", \"value\": \"b\"}", false)]
    [InlineData("""{"key":"a","value":"b","Mail":{}}""", false)]
    [InlineData("""{"keys":[{"key":"a","value":"b"}]}""", false)]
    [InlineData("""{"header":{"title":"a"},"kvs":["b"]}""", false)]
    [InlineData("// a\n{}", false)]
    public void An_export_is_told_from_a_settings_file_with_the_same_names(string text, bool isExport) =>
        Assert.Equal(isExport, ExportFormats.IsExport(Encoding.UTF8.GetBytes(text)));

    [Fact]
    public async Task Input_of_any_size_is_read_in_pieces()
    {
        var text = string.Concat(Enumerable.Range(0, 5000).Select(number => $"{{\"key\":\"k{number}\",\"value\":\"{new string('x', number)}\"}}\n"));
        var reader = new ImportReader(new MemoryStream(Encoding.UTF8.GetBytes(text)));
        await reader.SkipToAsync(101, TestContext.Current.CancellationToken);
        for (var number = 100; number < 5000; number++)
        {
            var found = (await reader.ReadAsync(TestContext.Current.CancellationToken))!;
            Assert.Equal((number + 1, number), (found.Line, found.Put.Value.Length));
        }

        Assert.Null(await reader.ReadAsync(TestContext.Current.CancellationToken));
    }

    [Theory]
    [InlineData("{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"gr\u00fcn\",\"value\":\"2\"}", 2, "not UTF-8")]
    [InlineData("{\"key\":\"a\",\"value\":\"1\"}\n\nname,value\n", 3, "not valid JSON")]
    [InlineData("{\"key\":\"a\",\"value\":\"1\"}\n{\"key\":\"b\"\n{\"key\":\"c\",\"value\":\"1\"}", 2, "not valid JSON")]
    public async Task An_error_names_its_line(string text, long line, string why)
    {
        var reader = new ImportReader(await InputFile.ReadTextAsync(new MemoryStream(Encoding.Latin1.GetBytes(text)), TestContext.Current.CancellationToken));
        Assert.NotNull(await reader.ReadAsync(TestContext.Current.CancellationToken));
        var fault = await Assert.ThrowsAsync<ImportException>(async () => await reader.ReadAsync(TestContext.Current.CancellationToken));
        Assert.Equal(line, fault.Line);
        Assert.Contains(why, fault.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("""{"key":"a","flags":0,"value":"MQ=="}""", """{"key":"b","value":"Mg=="}""")]
    [InlineData("""{"key":"a","flags":0,"value":"MQ=="}""", """{"key":"b","flags":"0","value":"Mg=="}""")]
    [InlineData("""{"key":"a","flags":0,"value":"MQ=="}""", """{"key":"b","flags":0,"value":"Mg==","note":""}""")]
    [InlineData("""{"key":"YQ==","mod_revision":2,"value":"MQ=="}""", """{"key":"Yg==","value":"Mg=="}""")]
    public async Task A_file_is_not_read_in_two_formats(string exported, string edited)
    {
        foreach (var text in new[] { $"[{exported},\n{edited}]", $"[{edited},\n{exported}]", $"{exported}\n{edited}" })
        {
            var fault = await Assert.ThrowsAsync<ImportException>(() => ReadAsync(Encoding.UTF8.GetBytes(text)));
            Assert.Equal(2, fault.Line);
            Assert.Contains("but line 1 is", fault.Message, StringComparison.Ordinal);
        }

        Assert.Equal("a=1@1 b=2@1", await ReadAsync(Encoding.UTF8.GetBytes(exported + """{"key":"b","value_base64":"Mg=="}""")));
    }

    private static async Task<string> ReadAsync(byte[] bytes)
    {
        var reader = new ImportReader(await InputFile.ReadTextAsync(new MemoryStream(bytes), TestContext.Current.CancellationToken));
        var found = new List<string>();
        while (await reader.ReadAsync(TestContext.Current.CancellationToken) is { } next)
            found.Add($"{Encoding.UTF8.GetString(next.Put.Key.Span)}={Encoding.UTF8.GetString(next.Put.Value.Span)}@{next.Line}");
        return string.Join(' ', found);
    }
}
