namespace Lutra.Storage.Tables;

/// <summary>The format versions of tables that this build reads and writes. Tables are sent to other members as they are.</summary>
internal enum TableFormat
{
    /// <summary>Read by every release.</summary>
    Version2 = 2,

    /// <summary>Since 0.3.0. Keys are read without their values from 2 KiB on, instead of 8 KiB.</summary>
    Version3 = 3,

    /// <summary>Since 0.4.0. Values above 8 KiB may be in blob tables, so that merges do not rewrite them.</summary>
    Version4 = 4,

    /// <summary>Since 0.5.0. The reference to a blob has its first 36 bytes instead of four.</summary>
    Version5 = 5,
}
