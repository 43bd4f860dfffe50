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
    public Task Apply() => CheckAsync(Reach.Folder, deletesRemains: true, async () =>
    {
        await File.WriteAllTextAsync(file, await DocumentAsync());
        var compared = await NotesAsync($"diff {file} --prefix {folder}");
        var applied = await NotesAsync($"apply {file} --prefix {folder} --yes");
        Assert.Equal(compared, applied);
        return applied;
    });

    [Fact]
    public Task Edit() => CheckAsync(Reach.Key, deletesRemains: false, async () =>
    {
        var (path, value) = RiskyChange.Parse(change.Written).Single();
        await File.WriteAllTextAsync(file, value);
        return await NotesAsync($"edit {folder}{path}", $"VISUAL=cp {file}");
    });

    [Theory]
    [InlineData("cp")]
    [InlineData("mv")]
    public Task Copy(string verb) =>
        CheckAsync(Reach.Folder, deletesRemains: false, () => NotesAsync($"{verb} {source} {folder} --overwrite --yes"));

    [Theory]
    [InlineData("grpc")]
    [InlineData("rest")]
    public Task Import(string transport) => CheckAsync(Reach.Lists, deletesRemains: false, async () =>
    {
        await File.WriteAllTextAsync(file, Lines());
        return await NotesAsync($"import {file} --transport {transport}");
    });

    [Fact]
    public Task The_key_editor() => CheckAsync(Reach.Key, deletesRemains: false, async () =>
    {
        var (path, value) = RiskyChange.Parse(change.Written).Single();
        await OpenAsync(folder + path);
        await Console.Field("The value").UntilHoldsAsync(RiskyChange.Parse(change.Stored)[path]);
        await Console.Field("The value").FillAsync(value);
        await Console.ClickAsync("Save");
        await Expect(Dialog.Or(Console.Text("Saved."))).ToBeVisibleAsync();
        return await Dialog.IsVisibleAsync() ? await ConfirmAsync("Save anyway") : [];
    });

    [Fact]
    public Task The_folder_editor() => CheckAsync(Reach.Folder, deletesRemains: true, async () =>
    {
        // The editor has the whole folder, and deletes what the text lacks.
        foreach (var (path, value) in change.Result(deletesRemains: true))
            await cluster.Client.PutAsync(source + path, value);
        await OpenAsync(folder);
        await Expect(Console.Text("Each value is a key")).ToBeVisibleAsync();
        await Console.Field("The folder as JSON").FillAsync(await DocumentAsync());
        await Console.ClickAsync("Review and save …");
        return await ConfirmAsync("Save");
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task The_import_of_the_console(bool isDocument) => CheckAsync(Reach.Folder, deletesRemains: isDocument, async () =>
    {
        await File.WriteAllTextAsync(file, isDocument ? await DocumentAsync() : Lines());
        await OpenAsync(folder);
        await Console.Page.Locator("input[type=file]").SetInputFilesAsync(file);
        if (isDocument && change.Remains is { } remains)
            await Expect(Dialog.Locator("h2")).ToContainTextAsync($"delete {remains.Length} key");
        return await ConfirmAsync("Save");
    });

    [Fact]
    public Task The_copy_of_the_console() => CheckAsync(Reach.Folder, deletesRemains: false, async () =>
    {
        await OpenAsync(source);
        await Console.ClickAsync("Copy to …");
        await Console.Field("To").FillAsync(folder);
        await Console.ClickAsync("Next");
        await Expect(Console.Button("Copy")).ToBeVisibleAsync();
        foreach (var overwrites in await Dialog.GetByRole(AriaRole.Checkbox).AllAsync())
            await overwrites.CheckAsync();
        return await ConfirmAsync("Copy");
    });

    /// <param name="write">Makes the current change, and returns the notes.</param>
    private async Task CheckAsync(Reach reach, bool deletesRemains, Func<Task<IReadOnlyList<string>>> write)
    {
        foreach (var (index, example) in RiskyChange.All.Where(each => each.Needs <= reach).Index())
        {
            (change, folder, source) = (example, $"prod{index}/", $"staging{index}/");
            foreach (var (path, value) in RiskyChange.Parse(change.Stored))
                await cluster.Client.PutAsync(folder + path, value);
            foreach (var (path, value) in RiskyChange.Parse(change.Written))
                await cluster.Client.PutAsync(source + path, value);

            var notes = await write();

            if (change.Note is null || (deletesRemains && change.Remains is not null))
                Assert.Empty(notes);
            else
                Assert.Contains(change.Note.Replace("~", folder, StringComparison.Ordinal), Assert.Single(notes), StringComparison.Ordinal);
            Assert.Equal(change.Result(deletesRemains), await StoredAsync());
        }

        opened?.HasNoComplaints();
    }

    private async Task<SortedDictionary<string, string>> StoredAsync() => RiskyChange.Parse(
        await cluster.Client.ListAsync(folder).Select(key => $"{key.KeyText()[folder.Length..]}={key.Text()}").ToListAsync());

    private async Task<string> DocumentAsync() => await cluster.Client.ReadSettingsAsync(source);

    private string Lines() => string.Join('\n', RiskyChange.Parse(change.Written)
        .Select(each => new JsonObject { ["key"] = folder + each.Key, ["value"] = each.Value }.ToJsonString()));

    /// <summary>Runs a command in a pipe, and returns the notes of the review on its standard error.</summary>
    private async Task<IReadOnlyList<string>> NotesAsync(string line, params string[] variables)
    {
        using var command = LutraProcess.Under(["env", .. variables], [.. line.Split(' '), "-s", cluster.Endpoints, "--timeout", "1m"]);
        await command.ExitedAsync(TimeSpan.FromMinutes(2));
        Assert.True(command.ExitCode == 0, command.Output);
        Assert.DoesNotContain(RiskyChange.Password, command.StandardError, StringComparison.Ordinal);
        return [.. command.StandardError.Split('\n').Where(IsOfReview)];

        static bool IsOfReview(string said) =>
            said.StartsWith("Note: ", StringComparison.Ordinal) && !said.Contains("--prune", StringComparison.Ordinal);
    }

    private async Task OpenAsync(string name)
    {
        var place = $"data/{Base64Url.EncodeToString(Encoding.UTF8.GetBytes(name))}{(name.EndsWith('/') ? "/folder" : "")}";
        opened ??= await ConsolePage.OpenAsync(cluster.Urls[0], place);
        await Console.Page.EvaluateAsync("place => { location.hash = place; }", place);
        await Expect(Console.Page.Locator("h2.key")).ToHaveTextAsync(name);
    }

    /// <summary>Returns the notes of the dialog, which must come before anything is stored.</summary>
    private async Task<IReadOnlyList<string>> ConfirmAsync(string button)
    {
        var confirm = Dialog.GetByRole(AriaRole.Button, new() { Name = button, Exact = true });
        await Expect(confirm).ToBeVisibleAsync();
        var notes = await Dialog.Locator(".review p").AllInnerTextsAsync();
        Assert.Equal(RiskyChange.Parse(change.Stored), await StoredAsync());
        var before = (await cluster.Client.StatusAsync()).Revision;
        await confirm.ClickAsync();
        await Poll.UntilAsync(async () => (await cluster.Client.StatusAsync()).Revision > before);
        await Expect(Dialog).ToBeHiddenAsync();
        await Expect(Console.Page.GetByText("not saved")).ToBeHiddenAsync();
        return notes;
    }
}
