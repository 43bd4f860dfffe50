namespace Lutra.Node.Model.Options;

/// <summary>What runs a node.</summary>
internal enum NodeMode
{
    /// <summary>An application, which starts a server itself if it wants one.</summary>
    Embedded,

    /// <summary>An application whose .NET host also starts the server.</summary>
    Hosted,

    /// <summary><c>lutra serve</c>.</summary>
    Serve,

    /// <summary><c>lutra etcd</c>.</summary>
    Etcd,
}
