namespace Lutra.Storage.Scheduling;

/// <summary>
/// What a task with an end returns after a bounded part, usually from <c>Advance</c>. A stage has no end, and the true of its
/// <see cref="IStage.Step"/> means "call me again". A separate type keeps the two apart.
/// </summary>
internal enum Work
{
    Unfinished,
    Finished,
}
