using System.Buffers.Text;
using System.Text;
using System.Text.Json.Nodes;
using Lutra.Acceptance.Browser;
using Microsoft.Playwright;
using static Microsoft.Playwright.Assertions;

namespace Lutra.Acceptance.Review;

/// <summary>Makes each <see cref="RiskyChange"/> with each tool, and compares what it says and stores.</summary>
[Collection(Links.NamespaceNetwork.Collection)]
public sealed class ReviewTests : IAsyncLifetime
{
    private readonly string file = Path.GetTempFileName();
    private RealCluster cluster = null!;
    private ConsolePage? opened;

    // The current example, whose written keys are also in the source folder.
    private RiskyChange change = null!;
    private string folder = "";
    private string source = "";

    private ConsolePage Console => opened!;

    private ILocator Dialog => Console.Page.Locator("dialog[open]");

    public async ValueTask InitializeAsync() => cluster = await RealCluster.StartAsync(1);

    public async ValueTask DisposeAsync()
    {
        File.Delete(file);
        if (opened is not null)
            await opened.DisposeAsync();
        if (cluster is not null)
            await cluster.DisposeAsync();
    }

    [Fact]
    public Task Apply() => CheckAsync(Reach.Folder, isAuthor: true, async () =>
    {
        await File.WriteAllTextAsync(file, await DocumentAsync());
        var (_, compared) = await RunAsync($"diff {file} --prefix {folder}");
        var mistakes = await MistakesAsync($"apply {file} --prefix {folder} --yes");
        Assert.Equal(mistakes.Count, compared.Split("would refuse").Length - 1);
        return mistakes;
    });

    [Fact]
    public Task Edit() => CheckAsync(Reach.Key, isAuthor: true, async () =>
    {
        var (path, value) = RiskyChange.Parse(change.Written).Single();
        await File.WriteAllTextAsync(file, value);
        return await MistakesAsync($"edit {folder}{path}", $"VISUAL=cp {file}");
    });

    [Theory]
    [InlineData("cp")]
    [InlineData("mv")]
    public Task Copy(string verb) =>
        CheckAsync(Reach.Folder, isAuthor: false, () => MistakesAsync($"{verb} {source} {folder} --overwrite --yes"));

    [Theory]
    [InlineData("grpc")]
    [InlineData("rest")]
    public Task Import(string transport) => CheckAsync(Reach.Folder, isAuthor: false, async () =>
    {
        change = AsImported(change);
        await File.WriteAllTextAsync(file, Lines());
        return await MistakesAsync($"import {file} --overwrite --transport {transport}");
    });

    [Fact]
    public Task The_key_editor() => CheckAsync(Reach.Key, isAuthor: true, async () =>
    {
        var (path, value) = RiskyChange.Parse(change.Written).Single();
        await OpenAsync(folder + path);
        await Console.Field("The value").UntilHoldsAsync(RiskyChange.Parse(change.Stored)[path]);

        // Chromium tries to give replaced text its colour by an inline style, and logs that the content policy forbids it.
        await Console.Field("The value").ClearAsync();
        await Console.Field("The value").FillAsync(value);
        await Console.ClickAsync("Save");
        await Expect(Dialog.Or(Console.Text("Saved."))).ToBeVisibleAsync();
        return await Dialog.IsVisibleAsync() ? await ConfirmAsync() : [];
    });

    [Fact]
    public Task The_folder_editor() => CheckAsync(Reach.Folder, isAuthor: true, async () =>
    {
        // The editor has the whole folder, and deletes what the text lacks. Two spellings within one text are the author's choice.
        change = change.Kind == "other-spelling" ? change with { Kind = null } : change;
        foreach (var (path, value) in change.Result(deletesRemains: true))
            await cluster.Client.PutAsync(source + path, value);
        await OpenAsync(folder);
        await Expect(Console.Text("Each value is a key")).ToBeVisibleAsync();
        await Console.Field("The folder as JSON").FillAsync(await DocumentAsync());
        await Console.ClickAsync("Review and save …");
        return await ConfirmAsync();
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task The_import_of_the_console(bool isDocument) => CheckAsync(Reach.Folder, isAuthor: isDocument, async () =>
    {
        change = isDocument ? change : AsImported(change);
        await File.WriteAllTextAsync(file, isDocument ? await DocumentAsync() : Lines());
        await OpenAsync(folder);
        await Console.Page.Locator("input[type=file]").SetInputFilesAsync(file);
        if (isDocument && change.Remains is { } remains)
            await Expect(Dialog.Locator("h2")).ToContainTextAsync($"delete {remains.Length} key");
        return await ConfirmAsync();
    });

    [Fact]
    public Task The_copy_of_the_console() => CheckAsync(Reach.Folder, isAuthor: false, async () =>
    {
        await OpenAsync(source);
        await Console.ClickAsync("Copy to …");
        await Console.Field("To").FillAsync(folder);
        await Console.ClickAsync("Next");
        await Expect(Console.Button("Copy")).ToBeVisibleAsync();
        foreach (var overwrites in await Dialog.GetByRole(AriaRole.Checkbox).AllAsync())
            await overwrites.CheckAsync();
        return await ConfirmAsync();
    });

    // An import does not look at the keys beside those that it replaces.
    private static RiskyChange AsImported(RiskyChange change) => change.Needs == Reach.Folder ? change with { Kind = null } : change;

    /// <param name="isAuthor">The tool takes a settings file or an edit.</param>
    /// <param name="write">Makes the current change, allows its mistakes and returns them.</param>
    private async Task CheckAsync(Reach reach, bool isAuthor, Func<Task<IReadOnlyList<string>>> write)
    {
        foreach (var (index, example) in RiskyChange.All.Where(each => each.Needs <= reach).Index())
        {
            (change, folder, source) = (example, $"prod{index}/", $"staging{index}/");
            foreach (var (path, value) in RiskyChange.Parse(change.Stored))
                await cluster.Client.PutAsync(folder + path, value);
            foreach (var (path, value) in RiskyChange.Parse(change.Written))
                await cluster.Client.PutAsync(source + path, value);

            var mistakes = await write();

            var text = change.Text.Replace("~", folder, StringComparison.Ordinal);
            if (change.Kind is null || (isAuthor ? change.IsRotation : change.Kind == "other-spelling"))
                Assert.Empty(mistakes);
            else
                Assert.Contains(text, Assert.Single(mistakes), StringComparison.Ordinal);
            Assert.Equal(change.Result(deletesRemains: isAuthor), await StoredAsync());
        }

        opened?.HasNoComplaints();
    }

    private async Task<SortedDictionary<string, string>> StoredAsync() => RiskyChange.Parse(
        await cluster.Client.ListAsync(folder).Select(key => $"{key.KeyText()[folder.Length..]}={key.Text()}").ToListAsync());

    private async Task<string> DocumentAsync() => await cluster.Client.ReadSettingsAsync(source);

    private string Lines() => string.Join('\n', RiskyChange.Parse(change.Written)
        .Select(each => new JsonObject { ["key"] = folder + each.Key, ["value"] = each.Value }.ToJsonString()));

    /// <summary>Runs a command in a pipe. If it is refused, it must have written nothing, and must pass with the kind allowed.</summary>
    private async Task<IReadOnlyList<string>> MistakesAsync(string line, params string[] variables)
    {
        var (exit, errors) = await RunAsync(line, variables);
        if (exit == 0)
            return [];
        Assert.Contains(change.Kind == "other-spelling" ? "add --prune" : $"add: --allow {change.Kind}", errors, StringComparison.Ordinal);
        Assert.Equal(RiskyChange.Parse(change.Stored), await StoredAsync());
        Assert.Equal((2, 0), (exit, (await RunAsync($"{line} --allow {change.Kind}", variables)).Exit));
        return [.. errors.Split('\n').TakeWhile(said => !said.StartsWith("Nothing was written", StringComparison.Ordinal))];
    }

    private async Task<(int Exit, string Errors)> RunAsync(string line, params string[] variables)
    {
        using var command = LutraProcess.Under(["env", .. variables], [.. line.Split(' '), "-s", cluster.Endpoints, "--timeout", "1m"]);
        await command.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.DoesNotContain(RiskyChange.Password, command.Output, StringComparison.Ordinal);
        return (command.ExitCode, command.StandardError);
    }

    private async Task OpenAsync(string name)
    {
        var place = $"data/{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(name))}{(name.EndsWith('/') ? "/folder" : "")}";
        opened ??= await ConsolePage.OpenAsync(cluster.Urls[0], place);
        await Console.Page.EvaluateAsync("place => { location.hash = place; }", place);
        await Expect(Console.Page.Locator("h2.key")).ToHaveTextAsync(name);
    }

    /// <summary>Confirms each dialog, and returns the mistakes that it had to allow before anything was stored.</summary>
    private async Task<IReadOnlyList<string>> ConfirmAsync()
    {
        IReadOnlyList<string> mistakes = [];
        var before = (await cluster.Client.StatusAsync()).Revision;
        var buttons = Dialog.Locator("button.primary:enabled, button.danger:enabled");
        await Poll.UntilAsync(async () =>
        {
            if (await buttons.CountAsync() == 0)
                return (await cluster.Client.StatusAsync()).Revision > before;
            if (await buttons.InnerTextAsync() == "Save anyway")
            {
                await Expect(Dialog.Last.Locator("h2")).ToContainTextAsync(change.Kind ?? "");
                mistakes = await Dialog.Last.Locator(".review p").AllInnerTextsAsync();
            }

            Assert.Equal(RiskyChange.Parse(change.Stored), await StoredAsync());
            var dialog = await Dialog.Last.ElementHandleAsync();
            await buttons.ClickAsync();
            await Console.Page.WaitForFunctionAsync("dialog => !dialog.open || dialog.nextElementSibling?.open", dialog);
            return false;
        });
        await Expect(Dialog).ToBeHiddenAsync();
        await Expect(Console.Page.GetByText("not saved")).ToBeHiddenAsync();
        return mistakes;
    }
}
