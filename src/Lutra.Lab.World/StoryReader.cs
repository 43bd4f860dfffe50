namespace Lutra.Lab.World;

/// <summary>
/// Moves through a story, forwards and back. Each chapter starts exactly where the one before ended, however long the reader stayed.
/// </summary>
public sealed class StoryReader
{
    /// <summary>A chapter that takes longer was changed by the reader and does not end.</summary>
    private const int ChapterStepsMax = 2_000;

    private readonly List<int> starts = [];
    private int? newestEnd;

    public StoryReader(Story story)
    {
        Story = story;
        Run = new Run(story.Seed);
        if (story.BeginsWithLeader)
        {
            Run.Do(new TimeOut(1));
            while (!Run.Cluster.Nodes.All(node => node is { Leader: 1, Commit: 1 }) && Run.Now < ChapterStepsMax)
                Run.Step();
        }

        Begin();
    }

    public Story Story { get; }

    public Run Run { get; }

    /// <summary>The current chapter, from 0.</summary>
    public int Chapter => Math.Max(0, starts.FindLastIndex(start => start <= Run.Now));

    public bool HasChapterEnded => Chapter < starts.Count - 1 || newestEnd <= Run.Now;

    public bool IsLastChapter => Chapter == Story.Chapters.Count - 1;

    /// <summary>Takes one step, and says whether the chapter ended with it.</summary>
    public bool StepEndsChapter()
    {
        Run.Step();
        return SeesEnd();
    }

    /// <summary>Goes on like <see cref="Run.StepToNext"/>, but not beyond the end of a chapter.</summary>
    public void StepToNext()
    {
        var from = Run.Now;
        while (!StepEndsChapter() && !Run.IsNextAfter(from))
        {
        }
    }

    /// <summary>The reader acts. The later actions of the story are dropped.</summary>
    public bool Do(UserAction action)
    {
        if (starts.RemoveAll(start => start > Run.Now) > 0 || newestEnd > Run.Now)
            newestEnd = null;
        return Run.Do(action);
    }

    /// <summary>Starts the next chapter. False if this one does not end because the reader has changed it.</summary>
    public bool Next()
    {
        if (IsLastChapter)
            return false;
        if (Chapter < starts.Count - 1)
        {
            Run.GoTo(starts[Chapter + 1]);
            return true;
        }

        for (var steps = 0; newestEnd is null && steps < ChapterStepsMax && !Run.IsOver; steps++)
            StepEndsChapter();
        if (newestEnd is not { } end)
            return false;
        Run.GoTo(end);
        Begin();
        return true;
    }

    private void Begin()
    {
        starts.Add(Run.Now);
        newestEnd = null;
        foreach (var action in Story.Chapters[starts.Count - 1].Actions)
            Run.Do(action);
        SeesEnd();
    }

    private bool SeesEnd()
    {
        if (newestEnd is not null || !Story.Chapters[starts.Count - 1].Until(Run.Cluster, Run.Now - starts[^1]))
            return false;
        newestEnd = Run.Now;
        return true;
    }
}
