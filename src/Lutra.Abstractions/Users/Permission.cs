namespace Lutra;

/// <summary>What a permission allows.</summary>
public enum PermissionKind
{
    /// <summary>Reading and watching.</summary>
    Read,

    /// <summary>Writing and deleting.</summary>
    Write,

    /// <summary>Both reading and writing.</summary>
    ReadWrite,
}

/// <summary>A permission of a role for a range of keys.</summary>
/// <param name="Kind">What is allowed.</param>
/// <param name="Range">The range must start with a key of at least one byte; <see cref="Everything"/> starts with the smallest one.</param>
public sealed record Permission(PermissionKind Kind, KeyRange Range)
{
    /// <summary>All keys.</summary>
    public static readonly KeyRange Everything = new(new byte[1], ReadOnlyMemory<byte>.Empty);
}
