using System.Buffers;
using System.Text;
using System.Text.Json.Nodes;
using Lutra.Abstractions.Text;
using Lutra.Cli.Commands.Keys;
using Lutra.Cli.Output;
using Lutra.Cli.Tests.BadInput;
using Lutra.Client;
using Lutra.Recipes.Keys;

namespace Lutra.Cli.Tests;

public sealed class KeyListingTests
{
    [Theory]
    [InlineData("Plain", 5000, 1)]
    [InlineData("Frame", 5000, 1)]
    [InlineData("Json", 5000, 1)]
    [InlineData("Json", 50, 100_000)]
    public async Task A_listing_prints_keys_before_it_has_read_the_later_ones(string format, int count, int valueBytes)
    {
        using var output = new StringWriter();
        var (unprinted, unprintedMax, printedLength) = (0, 0, 0);
        var keys = Keys(count, valueBytes).Select(each =>
        {
            unprinted = output.GetStringBuilder().Length > printedLength ? 1 : unprinted + 1;
            (unprintedMax, printedLength) = (Math.Max(unprintedMax, unprinted), output.GetStringBuilder().Length);
            return each;
        });
        var listing = new KeyListing(Enum.Parse<ListingForm>(format), withValues: true, output);
        Assert.Equal(count, await listing.PrintAsync(keys));
        Assert.InRange(unprintedMax, 1, count / 4);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1000)]
    [InlineData(2001)]
    public async Task All_blocks_form_one_array_of_JSON(int count)
    {
        using var output = new StringWriter();
        await new KeyListing(ListingForm.Json, withValues: true, output).PrintAsync(Keys(count, 1));
        var names = JsonNode.Parse(output.ToString())!.AsArray().Select(each => (string?)each!["key"]);
        Assert.Equal(Enumerable.Range(0, count).Select(number => $"k{number}"), names);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_listed_key_has_the_JSON_of_a_single_one(bool withValues)
    {
        using var output = new StringWriter();
        KeyValue[] keys =
        [
            KeyOf("é\"", string.Concat(Enumerable.Repeat("日本語\n", 1000))) with { Lease = 7, CreateRevision = new Revision(1) },
            KeyOf("empty", ""),
            KeyOf("", "") with { Key = new byte[] { 0xff }, Value = new byte[] { 0xfe } },
        ];
        await new KeyListing(ListingForm.Json, withValues, output).PrintAsync(keys.ToAsyncEnumerable());
        var expected = new JsonArray([.. keys.Select(each => ResultWriter.Json(each, withValues))]);
        Assert.Equal(expected.ToJsonString(), JsonNode.Parse(output.ToString())!.ToJsonString());
    }

    [Fact]
    public async Task A_table_in_a_pipe_has_one_frame()
    {
        using var output = new StringWriter { NewLine = "\n" };
        await new KeyListing(ListingForm.Frame, withValues: true, output).PrintAsync(Keys(1001, 1));
        var lines = output.ToString().TrimEnd().Split('\n');
        Assert.Equal(
            ["╭──────┬───────┬──────────╮", "│ key  │ value │ revision │", "├──────┼───────┼──────────┤", "│ k0   │ v     │ 2        │"],
            lines[..4]);
        Assert.Equal(["│ k1000 │ v     │ 2        │", "╰──────┴───────┴──────────╯"], lines[1003..]);
    }

    [Fact]
    public async Task A_terminal_shows_values_unchanged_and_aligns_wide_characters()
    {
        using var output = new StringWriter { NewLine = "\n" };
        var value = $"  a    b {new string('c', 100)}";
        KeyValue[] keys = [KeyOf("a", value), KeyOf("日本語", "1")];
        await new KeyListing(ListingForm.Columns, withValues: true, output).PrintAsync(keys.ToAsyncEnumerable());
        Assert.Equal($"key     revision  value\na       2         {value}\n日本語  2         1\n", output.ToString());
    }

    [Theory]
    [InlineData(true, "a\\x09é\t\\xff\\x0a\t2\r\nb\t\t2\r\n")]
    [InlineData(false, "a\\x09é\r\nb\r\n")]
    public async Task Plain_output_has_one_line_for_each_key(bool withValues, string expected)
    {
        using var output = new StringWriter { NewLine = "\r\n" };
        KeyValue[] keys = [KeyOf("a\té", "") with { Value = new byte[] { 0xff, 0x0a } }, KeyOf("b", "")];
        await new KeyListing(ListingForm.Plain, withValues, output).PrintAsync(keys.ToAsyncEnumerable());
        Assert.Equal(expected, output.ToString());
    }

    [Fact]
    public void Printable_text_is_copied_once()
    {
        var value = Encoding.UTF8.GetBytes(string.Concat(Enumerable.Repeat("otter é ", 10_000)));
        Assert.InRange(Allocations.Of(() => PrintableText.Of(value)), 0, 2 * value.Length);
        Assert.Equal("é\\x1b\\xff a\\xc2\\x85\\x0dz\r\n", PrintableText.Of([.. "é\e"u8, 0xff, .. " a\u0085\rz\r\n"u8], keepsLines: true));
    }

    [Fact]
    public void Any_bytes_are_printed_as_their_characters_or_as_escapes() => Seeded.ForAll(20_000, random =>
    {
        byte[][] pieces =
        [
            .. "a~ \n\r\t\e\0\u007f\u0085\u00a0é語\ufffd🦦".EnumerateRunes().Select(rune => Encoding.UTF8.GetBytes($"{rune}")),
            [(byte)random.Next(256)], [0xe8, 0xaa], [0xc0, 0x8a], [0xed, 0xa0, 0x80], [0xf4, 0x90, 0x80, 0x80],
        ];
        byte[] bytes = [.. random.GetItems(pieces, random.Next(8)).SelectMany(piece => piece)];
        var (keepsLines, expected) = (random.Next(2) == 0, new StringBuilder());
        for (int at = 0, length; at < bytes.Length; at += length)
        {
            var isValid = Rune.DecodeFromUtf8(bytes.AsSpan(at), out var rune, out length) == OperationStatus.Done;
            var isLayout = keepsLines && bytes[at..] is [(byte)'\n' or (byte)'\t', ..] or [(byte)'\r', (byte)'\n', ..];
            var escapes = bytes.Skip(at).Take(length).Select(each => $"\\x{each:x2}");
            expected.Append(isValid && (isLayout || !Rune.IsControl(rune)) ? $"{rune}" : string.Concat(escapes));
        }

        Assert.Equal(expected.ToString(), PrintableText.Of(bytes, keepsLines));
        var line = new ArrayBufferWriter<byte>();
        PrintableText.Write(bytes, line);
        Assert.Equal(Encoding.UTF8.GetBytes(PrintableText.Of(bytes)), line.WrittenSpan);
    });

    [Theory]
    [InlineData("keys")]
    [InlineData("search k")]
    public async Task Small_keys_take_few_requests(string command)
    {
        await using var served = await ServedNode.StartAsync();
        foreach (var some in Enumerable.Range(0, 5000).Chunk(100))
            await served.Node.Transaction().Then([.. some.Select(number => Do.Put($"k{number}", "v"))]).RunAsync();
        var run = await CommandRun.OfAsync([.. command.Split(' '), "-s", served.Address, "--timeout", "60s"]);
        Assert.Equal(5000, run.Output.Count('\n'));
        Assert.InRange(await served.CountCallsAsync("Range"), 1, 4);
    }

    [Fact]
    public async Task A_huge_page_over_REST_is_cut_short_and_not_read_again()
    {
        await using var served = await ServedNode.StartAsync();
        string[] values = [.. Enumerable.Repeat("small", 21), .. Enumerable.Repeat(Incompressible.Text(1_000_000), 20)];
        foreach (var (number, value) in values.Index())
            await served.Node.PutAsync($"{number:00}", value);
        await using var client = new LutraClient(
            new LutraClientOptions { Endpoints = [new Uri($"http://{served.Address}")], Transport = LutraTransport.Rest });

        var pages = await new RangePager(client).PagesAsync(new RangeOperation(KeyRange.All), default).ToListAsync();
        Assert.Equal(values, pages.SelectMany(page => page.KeyValues).Select(key => key.Text()));
        Assert.Equal([16, 13], pages.Take(2).Select(page => page.KeyValues.Length));
        Assert.Equal(values.Length, (await client.RangeAsync(new RangeOperation(KeyRange.All))).KeyValues.Length);
    }

    [Fact]
    public async Task A_lock_reads_the_other_keys_below_its_name_once()
    {
        await using var served = await ServedNode.StartAsync();
        await using var holder = await served.Node.Locks.AcquireAsync("job", new HoldOptions { TimeToLive = TimeSpan.FromHours(1) });
        foreach (var some in Enumerable.Range(0, 1000).Chunk(100))
            await served.Node.Transaction().Then([.. some.Select(number => Do.Put($"job/k{number}", "v"))]).RunAsync();
        Assert.Equal(0, (await CommandRun.OfAsync(["lock", "job", "--show", "-s", served.Address, "--timeout", "60s"])).Exit);
        Assert.InRange(await served.CountCallsAsync("Range"), 1, 6);
    }

    private static IAsyncEnumerable<KeyValue> Keys(int count, int valueBytes) =>
        AsyncEnumerable.Range(0, count).Select(number => KeyOf($"k{number}", new string('v', valueBytes)));

    private static KeyValue KeyOf(string key, string value) =>
        new(Encoding.UTF8.GetBytes(key), Encoding.UTF8.GetBytes(value), new Revision(2), new Revision(2), 1);
}
