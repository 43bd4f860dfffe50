namespace Lutra.Storage.Scheduling;

/// <summary>The kind of thread that a stage needs.</summary>
internal enum StageKind
{
    /// <summary>Never blocks, and shares the thread pool with client requests.</summary>
    Prompt,

    /// <summary>Blocks on the log's disk and has a thread of its own.</summary>
    LogWriter,

    /// <summary>Long work in bounded steps that may block on the disk: flush, merge, scrub.</summary>
    Background,

    /// <summary>Must not queue behind other work and has a thread of its own: the loop, the applier, state transfers.</summary>
    Dedicated,
}

/// <summary>A part of the node that works in bounded steps, on one thread at a time, and never waits for another stage.</summary>
internal interface IStage
{
    string Name { get; }

    StageKind Kind { get; }

    /// <summary>Does a bounded amount of work; returns true if more can be done at once. An exception stops the node.</summary>
    bool Step();
}

/// <summary>Decides when and on which thread a stage steps: threads and the pool in a server, an event queue in the simulator.</summary>
internal interface IScheduler
{
    /// <summary>Steps <paramref name="stage"/> until it returns false. Thread-safe; a call during a step causes one more step.</summary>
    void Ready(IStage stage);

    /// <summary>
    /// Like <see cref="Ready"/>, but the stage may step on the calling thread, which must hold no lock. Saves waking another thread.
    /// </summary>
    void Offer(IStage stage) => Ready(stage);

    /// <summary>
    /// Like <see cref="Ready"/>, but the step may wait for client requests that are already queued, so that it serves them together. Does
    /// not delay other steps of the stage.
    /// </summary>
    void Defer(IStage stage) => Ready(stage);

    /// <summary>
    /// Runs a short action on any thread after about <paramref name="delay"/>, or at once if this scheduler has no clock. It lets work
    /// gather; nothing may depend on the delay.
    /// </summary>
    void After(TimeSpan delay, Action action) => action?.Invoke();
}
