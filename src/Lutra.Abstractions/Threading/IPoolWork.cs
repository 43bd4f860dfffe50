namespace Lutra.Abstractions.Threading;

/// <summary>An object that is its own work item of the thread pool, for paths that must not allocate.</summary>
internal interface IPoolWork : IThreadPoolWorkItem
{
    /// <summary>Takes what <see cref="Run"/> throws.</summary>
    Boundary Boundary => Boundary.Unowned;

    void Run();

    void IThreadPoolWorkItem.Execute()
    {
        try
        {
            Run();
        }
        catch (Exception failure)
        {
            Boundary.Report(failure);
        }
    }
}
