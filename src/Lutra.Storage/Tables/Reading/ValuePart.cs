using Lutra.Storage.Tables.Blobs;

namespace Lutra.Storage.Tables.Reading;

/// <summary>How much of a value a reader needs. It may get more.</summary>
internal enum ValuePart
{
    None,

    /// <summary>The first <see cref="BlobReference.HeadBytes"/>. They cost a read of a blob only in format 4.</summary>
    Head,

    All,
}
