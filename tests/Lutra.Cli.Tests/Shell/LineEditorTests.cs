using Lutra.Cli.Commands.Shell.Editing;

namespace Lutra.Cli.Tests.Shell;

public sealed class LineEditorTests
{
    private static readonly string[] Words = ["get", "getall", "put"];

    [Fact]
    public void Typed_text_becomes_the_line() => Assert.Equal("put name otter", Read(Keys.Text("put name otter\n")));

    [Fact]
    public void Text_is_inserted_at_the_cursor() =>
        Assert.Equal("put name", Read([.. Keys.Text("t name"), Keys.Of(ConsoleKey.Home), .. Keys.Text("pu\n")]));

    [Fact]
    public void Backspace_deletes_a_whole_grapheme() =>
        Assert.Equal("get a", Read([.. Keys.Text("get a👩‍👩‍👧e\u0301"), Keys.Of(ConsoleKey.Backspace), Keys.Of(ConsoleKey.Backspace), Keys.Enter]));

    [Theory]
    [InlineData('U', "")]
    [InlineData('W', "get old ")]
    [InlineData('K', "get old name")]
    public void Control_keys_delete(char letter, string left) => Assert.Equal(left, Read([.. Keys.Text("get old name"), Keys.Control(letter), Keys.Enter]));

    [Fact]
    public void The_arrows_browse_the_history_and_keep_the_draft()
    {
        var history = new History(null);
        history.Add("first");
        history.Add("second");
        ConsoleKeyInfo up = Keys.Of(ConsoleKey.UpArrow), down = Keys.Of(ConsoleKey.DownArrow);
        Assert.Equal("first", Read([.. Keys.Text("draft"), up, up, up, Keys.Enter], history));
        Assert.Equal("draft", Read([.. Keys.Text("draft"), up, up, down, down, Keys.Enter], history));
    }

    [Fact]
    public void Tab_completes_a_unique_match() => Assert.Equal("put x", Read(Keys.Text("pu\tx\n")));

    [Fact]
    public void Tab_completes_the_common_prefix_then_lists_the_matches()
    {
        var terminal = new ScriptedTerminal(40, Keys.Text("g\t\t\n"));
        Assert.Equal("get", Editor(terminal, new History(null)).ReadLine("> "));
        Assert.Equal(["get     getall", "> get"], terminal.Screen.Take(2));
    }

    [Fact]
    public void Control_C_discards_the_line_and_control_D_ends_the_input()
    {
        Assert.Equal("", Read([.. Keys.Text("put a"), Keys.Control('C')]));
        Assert.Null(Read([Keys.Control('D')]));
        Assert.Equal("ac", Read([.. Keys.Text("abc"), Keys.Of(ConsoleKey.LeftArrow), Keys.Of(ConsoleKey.LeftArrow), Keys.Control('D'), Keys.Enter]));
    }

    [Fact]
    public void A_long_line_wraps_and_can_be_edited()
    {
        var terminal = new ScriptedTerminal(10, [.. Keys.Text("put name otters"), Keys.Of(ConsoleKey.Home), Keys.Of(ConsoleKey.Delete), .. Keys.Text("P\n")]);
        Assert.Equal("Put name otters", Editor(terminal, new History(null)).ReadLine("> "));
        Assert.Equal(["> Put name", " otters"], terminal.Screen.Take(2));
    }

    [Fact]
    public void Each_pasted_line_is_a_command_except_the_last()
    {
        var terminal = new ScriptedTerminal(40, [.. Keys.Text("g"), .. Keys.Paste("et a\nput b 'x\ty\u0003'\rget"), .. Keys.Text(" c\n")]);
        var history = new History(null);
        var editor = Editor(terminal, history);
        Assert.Equal(("get a", "put b 'x\ty'", "get c"), (editor.ReadLine("> "), editor.ReadLine("> "), editor.ReadLine("> ")));
        Assert.Equal(["> get a", "> put b 'x·y'", "> get c"], terminal.Screen.Take(3));
        Assert.Equal("get a", history.Lines[0]);
    }

    [Fact]
    public void Ctrl_C_drops_the_rest_of_a_paste()
    {
        var editor = Editor(new ScriptedTerminal(40, [.. Keys.Paste("first\nsecond\nthird\n"), .. Keys.Text("typed\n")]), new History(null));
        Assert.Equal("first", editor.ReadLine("> "));
        editor.DropPaste();
        Assert.Equal("typed", editor.ReadLine("> "));
    }

    [Fact]
    public void An_escape_without_a_paste_is_ignored() =>
        Assert.Equal("[20x", Read([Keys.Escape, .. Keys.Text("[20x\n")]));

    [Fact]
    [CheckTier]
    public void A_large_paste_is_cut_at_the_line_limit()
    {
        var line = Read([.. Keys.Paste(new string('x', LineBuffer.LengthMax + 10)), Keys.Enter]);
        Assert.Equal(LineBuffer.LengthMax, line!.Length);
    }

    [Fact]
    public void Repaint_restores_the_screen()
    {
        var terminal = new ScriptedTerminal(40, Keys.Text("get a\nput"));
        var editor = Editor(terminal, new History(null));
        editor.ReadLine("> ");
        editor.Show("a = 1");
        terminal.Write("ghosts");
        editor.Repaint();
        Assert.Equal(["> get a", "a = 1"], terminal.Screen.Take(2));
        Assert.DoesNotContain(terminal.Screen, row => row.Contains("ghosts", StringComparison.Ordinal));
    }

    [Fact]
    public void Output_of_other_threads_appears_above_the_line()
    {
        LineEditor? editor = null;
        var terminal = new ScriptedTerminal(40, Keys.Text("put \tname\n"));
        editor = new LineEditor(terminal, new History(null), _ =>
        {
            editor!.Show("name changed");
            return Completion.None;
        });
        Assert.Equal("put name", editor.ReadLine("> "));
        Assert.Equal(["name changed", "> put name"], terminal.Screen.Take(2));
    }

    [Theory]
    [InlineData("user add alice:hunter2")]
    [InlineData("lutra USER  add --no-prompt 'alice:hunter2'")]
    [InlineData("user passwd alice:hunter2")]
    [InlineData("user add alice hunter2")]
    [InlineData("useradd alice:hunter2")]
    [InlineData("login root hunter2")]
    [InlineData("user add --no-prompt alice hunter2")]
    [InlineData("get name --user alice hunter2")]
    [InlineData("get name -u alice:hunter2")]
    [InlineData("-ualice:hunter2 get name")]
    [InlineData("export LUTRA_USER=alice:hunter2")]
    [InlineData("get name --user alice:hunter2")]
    [InlineData("import --from-etcd db1 --from-user=root:hunter2")]
    [InlineData("put shop/Db/Password hunter2")]
    [InlineData("put shop/Db postgres://shop:hunter2@db1/shop")]
    [InlineData("""put shop/Mail {"host":"mail1","apiKey":"hunter2"}""")]
    public void A_line_with_a_password_can_be_recalled_but_is_not_saved_and_leaves_an_older_file(string line)
    {
        string[] harmless = ["put user/1 http://db1:5432/shop", "user add alice"];
        var folder = Directory.CreateTempSubdirectory("lutra-history-").FullName;
        try
        {
            var path = Path.Combine(folder, "history");
            File.WriteAllLines(path, [line, harmless[0]]);
            var history = new History(path);
            history.Add(line);
            history.Add(harmless[1]);
            Assert.Equal([harmless[0], line, harmless[1]], history.Lines);
            Assert.Equal(harmless, File.ReadAllLines(path));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    [Fact]
    public void The_history_is_bounded_saved_and_skips_repeats_and_long_lines()
    {
        var folder = Directory.CreateTempSubdirectory("lutra-history-").FullName;
        try
        {
            var path = Path.Combine(folder, "inner", "history");
            var history = new History(path);
            for (var number = 0; number < History.LinesMax + 5; number++)
                history.Add($"get {number}");
            history.Add($"get {History.LinesMax + 4}");
            history.Add(new string('x', History.LineLengthMax + 1));
            var read = new History(path);
            Assert.Equal(History.LinesMax, read.Lines.Count);
            Assert.Equal(("get 5", $"get {History.LinesMax + 4}"), (read.Lines[0], read.Lines[^1]));
        }
        finally
        {
            Directory.Delete(folder, recursive: true);
        }
    }

    private static string? Read(IEnumerable<ConsoleKeyInfo> keys, History? history = null) =>
        Editor(new ScriptedTerminal(80, keys), history ?? new History(null)).ReadLine("> ");

    private static LineEditor Editor(IShellTerminal terminal, History history) => new(terminal, history, line =>
    {
        var start = line.LastIndexOf(' ') + 1;
        return new Completion(start, [.. Words.Where(word => word.StartsWith(line[start..], StringComparison.Ordinal))]);
    });
}
