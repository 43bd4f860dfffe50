using System.Text;
using Lutra.Abstractions.Text;
using Lutra.Cli.Documents;
using Lutra.Cli.Input;
using Lutra.Client.Tokens;
using Lutra.Node.Model.Options;
using Lutra.Standby;

namespace Lutra.Cli.Tests;

public sealed class TextInputTests
{
    private static readonly string[] expected = ["begin", "put a ä€", "", "end"];

    public static TheoryData<byte[]> Encodings =>
    [
        Encoding.UTF8.GetBytes("begin\nput a ä€\n\nend"),
        Encoding.UTF8.GetBytes("begin\r\nput a ä€\r\n\r\nend\r\n"),
        Encoding.UTF8.GetBytes("begin\rput a ä€\r\rend"),
        (byte[])[0xef, 0xbb, 0xbf, .. Encoding.UTF8.GetBytes("begin\n\ufeffput a ä€\n\nend")],
        (byte[])[0xff, 0xfe, .. Encoding.Unicode.GetBytes("begin\r\nput a ä€\r\n\r\nend")],
        (byte[])[0xfe, 0xff, .. Encoding.BigEndianUnicode.GetBytes("begin\nput a ä€\n\nend\n")],
        (byte[])[0xff, 0xfe, 0, 0, .. Encoding.UTF32.GetBytes("begin\nput a ä€\n\nend\n")],
    ];

    public static TheoryData<byte[], string> NotText => new()
    {
        { Encoding.Latin1.GetBytes("put gr\u00fcn 2\n"), "it is not UTF-8" },
        { [0xef, 0xbb, 0xbf, .. Encoding.Latin1.GetBytes("put gr\u00fcn 2\n")], "it is not UTF-8" },
        { [.. "put a "u8, 0xc3], "it is not UTF-8" },
        { Encoding.Unicode.GetBytes("put a 1\n"), "it has zero bytes" },
        { [0xff, 0xfe, (byte)'a', 0, 0x00, 0xd8, (byte)'b', 0], "it is not valid UTF-16" },
    };

    [Theory]
    [MemberData(nameof(Encodings))]
    public void Lines_are_the_same_in_every_Unicode_encoding(byte[] bytes) => Assert.Equal(expected, Read(bytes));

    [Theory]
    [MemberData(nameof(NotText))]
    public void Anything_else_is_refused_with_the_file_and_the_cause(byte[] bytes, string cause) => Assert.StartsWith(
        $"Cannot read names.txt: {cause}", Assert.Throws<LutraException>(() => Read(bytes)).Message, StringComparison.Ordinal);

    [Theory]
    [MemberData(nameof(NotText))]
    public async Task A_settings_file_is_refused_likewise(byte[] bytes, string cause)
    {
        var folder = Directory.CreateTempSubdirectory("lutra-text-");
        try
        {
            var path = Path.Combine(folder.FullName, "shop.yaml");
            await File.WriteAllBytesAsync(path, bytes);
            var refusal = await Assert.ThrowsAsync<LutraException>(() => DocumentFile.ReadAsync(path, format: null, CancellationToken.None));
            Assert.Matches($"shop.yaml cannot be read: .*{cause}", refusal.Message);
        }
        finally
        {
            folder.Delete(recursive: true);
        }
    }

    [Fact]
    public void A_refusal_says_how_far_a_script_has_got()
    {
        using var reader = new TextInput(new MemoryStream([.. "put a 1\nput b caf"u8, 0xe9, .. "\n"u8]), "names.txt");
        Assert.Equal("put a 1", reader.ReadLine());
        var refusal = Assert.Throws<LutraException>(reader.ReadLine);
        Assert.StartsWith("Cannot read names.txt after line 1:", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("utf-8", false, 0)]
    [InlineData("utf-8", false, 10_000)]
    [InlineData("utf-8", true, 1)]
    [InlineData("utf-16", true, 10_000)]
    [InlineData("utf-16BE", true, 1)]
    public void A_password_is_read_whole_and_nothing_after_it(string name, bool hasMark, int repeats)
    {
        var (encoding, password) = (Encoding.GetEncoding(name), $"x{string.Concat(Enumerable.Repeat("上\uffff🦦abc", repeats))}");
        byte[] line = [.. hasMark ? encoding.Preamble : [], .. encoding.GetBytes(hasMark ? $"{password}\r\n" : $"{password}\n")];
        using var pipe = new MemoryStream([.. line, .. "ötter"u8]);
        using var input = new PipedInput(pipe, "the pipe");
        Assert.Equal(password, input.ReadPassword());
        Assert.Equal(line.Length, pipe.Position);
        using var rest = new StreamReader(input.OpenRest());
        Assert.Equal("ötter", rest.ReadToEnd());
    }

    [Fact]
    public async Task A_token_file_and_the_user_file_of_a_standby_are_refused_likewise()
    {
        var path = Path.GetTempFileName();
        try
        {
            await File.WriteAllTextAsync(path, "root:grün", Encoding.Latin1);
            var follow = new FollowSettings([], null, new("root", "old"), TimeSpan.Zero, OptionNames.Serve) { UserFile = path };
            Assert.Contains($"{path}: it is not UTF-8", Assert.Throws<LutraException>(follow.ReadUser).Message, StringComparison.Ordinal);
            var refusal = await Assert.ThrowsAsync<LutraException>(async () => await new TokenFile(path).GetAsync(CancellationToken.None));
            Assert.Contains("it is not UTF-8", refusal.Message, StringComparison.Ordinal);
        }
        finally
        {
            File.Delete(path);
        }
    }

    private static List<string> Read(byte[] bytes)
    {
        using var reader = new TextInput(new MemoryStream(bytes), "names.txt");
        var lines = new List<string>();
        while (reader.ReadLine() is { } line)
            lines.Add(line);
        return lines;
    }
}
