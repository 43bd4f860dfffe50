using System.Globalization;
using Lutra.Lab.World;
using Microsoft.AspNetCore.Components;
using Microsoft.JSInterop;

namespace Lutra.Lab;

/// <summary>The page: a run, perhaps with a story, and the clock that plays it.</summary>
public sealed partial class LabPage
{
    private static readonly TimeSpan Frame = TimeSpan.FromMilliseconds(33);

    /// <summary>Steps for each frame while only heartbeats are in transit, and otherwise.</summary>
    private const double QuietSteps = 2;
    private const double BusySteps = 0.4;

    private readonly PeriodicTimer timer = new(Frame);
    private StoryReader? reader = new(Stories.All[0]);
    private Run run;
    private IJSObjectReference? browser;
    private DotNetObjectReference<LabPage>? self;
    private string? message;
    private double speed = 1;
    private double owedSteps;
    private int selected = 1;
    private bool isPlaying;
    private bool isStuck;
    private bool isOwnCourse;

    public LabPage() => run = reader!.Run;

    private Story? NextStory => reader is null ? null : Stories.All.SkipWhile(story => story != reader.Story).Skip(1).FirstOrDefault();

    /// <summary>Opens what the URL names, or the first story if it names nothing.</summary>
    [JSInvokable]
    public async Task OpenAddress(string address)
    {
        if (StoryLink.Read(address) is { } story)
            await Open(story, story.Run);
        else if (RunLink.Read(address) is { } linked)
            await Open(null, linked);
        else if (address.Length > 0)
            message = "This link is invalid: no such run or story.";
        StateHasChanged();
    }

    public async ValueTask DisposeAsync()
    {
        timer.Dispose();
        self?.Dispose();
        if (browser is not null)
            await browser.DisposeAsync();
    }

    protected override async Task OnAfterRenderAsync(bool firstRender)
    {
        if (!firstRender)
            return;
        browser = await Browser.InvokeAsync<IJSObjectReference>("import", "./lab.js");
        self = DotNetObjectReference.Create(this);
        await browser.InvokeVoidAsync("whenAddressChanges", self);
        var address = await browser.InvokeAsync<string>("address");
        isPlaying = address.Length == 0 && !await browser.InvokeAsync<bool>("wantsCalm");
        await OpenAddress(address);
        while (await timer.WaitForNextTickAsync())
        {
            if (isPlaying)
                await Play();
        }
    }

    private async Task Play()
    {
        var isBusy = run.Cluster.Network.Packets.Any(packet => !PacketStyle.Of(packet).IsRoutine);
        owedSteps += speed * (isBusy ? BusySteps : QuietSteps);
        if (owedSteps < 1)
            return;
        for (; owedSteps >= 1 && isPlaying; owedSteps--)
        {
            if (reader is null)
                run.Step();
            else if (reader.StepEndsChapter())
                isPlaying = false;
            isPlaying &= !run.IsOver;
        }

        StateHasChanged();
        if (!isPlaying)
            await ShowAddress();
    }

    private async Task Open(StoryReader? story, Run opened)
    {
        (reader, run) = (story, opened);
        (isPlaying, isStuck, isOwnCourse, message) = (false, false, false, null);
        await ShowAddress();
    }

    private async Task OpenStory(string slug)
    {
        if (slug.Length == 0)
        {
            await Open(null, new Run(run.Seed));
        }
        else
        {
            var story = new StoryReader(Stories.All.First(story => story.Slug == slug));
            await Open(story, story.Run);
        }

        isPlaying = true;
    }

    private async Task OpenSeed(ChangeEventArgs change)
    {
        if (!int.TryParse((string?)change.Value, NumberStyles.None, CultureInfo.InvariantCulture, out var seed) || seed > Run.SeedMax)
        {
            message = $"A seed is a number from 0 to {Run.SeedMax}.";
            return;
        }

        await Open(null, new Run(seed));
        isPlaying = true;
    }

    private async Task Do(UserAction action)
    {
        var isDone = reader?.Do(action) ?? run.Do(action);
        message = isDone ? null : $"A run holds at most {Run.ActionsMax} actions. Go back, or begin a new one.";
        isOwnCourse = true;
        await ShowAddress();
    }

    private async Task PlayOrPause()
    {
        isPlaying = !isPlaying;
        await ShowAddress();
    }

    private async Task StepOn()
    {
        isPlaying = false;
        if (reader is null)
            run.StepToNext();
        else
            reader.StepToNext();
        await ShowAddress();
    }

    private async Task Back()
    {
        (isPlaying, isStuck) = (false, false);
        run.Back();
        await ShowAddress();
    }

    private async Task NextChapter()
    {
        isStuck = !reader!.Next();
        isPlaying = !isStuck && !reader.HasChapterEnded;
        await ShowAddress();
    }

    private void Select(int node) => selected = node;

    /// <summary>The address bar always has the current link: to the chapter, or to the run once the user has acted.</summary>
    private async Task ShowAddress()
    {
        if (browser is not null)
            await browser.InvokeVoidAsync("showAddress", reader is null || isOwnCourse ? RunLink.Write(run) : StoryLink.Write(reader));
    }

    private async Task CopyLink()
    {
        await ShowAddress();
        var isCopied = await browser!.InvokeAsync<bool>("copyAddress");
        message = isCopied ? "The link is copied. It opens this run at this step." : "The link is in the address bar.";
    }

    private Task SwitchTheme() => browser!.InvokeVoidAsync("switchTheme").AsTask();
}
