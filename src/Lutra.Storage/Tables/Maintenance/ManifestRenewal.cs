using Lutra.Storage.Scheduling;
using Lutra.Storage.Tables.Manifests;

namespace Lutra.Storage.Tables.Maintenance;

/// <summary>Writes an unchanged manifest again, because its file is damaged.</summary>
internal sealed class ManifestRenewal : TableJob
{
    public override Work Prepare() => Work.Finished;

    // A new object, so that it counts as an edit.
    public override Manifest Apply(Manifest manifest) => manifest with { Tables = [.. manifest.Tables] };

    public override void Finish()
    {
        // Readers see no change.
    }

    public override void Close()
    {
        // There are no files.
    }

    public override void Abandon() => Close();
}
