using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>
/// A change of the set of tables: it prepares files in steps, then <see cref="TableMaintenance"/> makes the change durable with one
/// manifest edit, then readers see it.
/// </summary>
internal abstract class TableJob
{
    /// <summary>A disk request of this job is in progress: do not step or abandon the job.</summary>
    public virtual bool IsBusy => false;

    /// <summary>No write waits for it, so it is given up if it finds damage or no space.</summary>
    public virtual bool IsMerge => false;

    /// <summary>Does a bounded part of the work, which is finished once every new file is synced. The folder is not.</summary>
    public abstract Work Prepare();

    /// <summary>The manifest after the change; the same object if no edit is necessary. The caller sets the next number.</summary>
    public abstract Manifest Apply(Manifest manifest);

    /// <summary>The edit is durable: makes the change visible to readers.</summary>
    public abstract void Finish();

    /// <summary>Closes open files and leaves them on disk.</summary>
    public abstract void Close();

    /// <summary>Deletes the prepared files.</summary>
    public abstract void Abandon();
}
