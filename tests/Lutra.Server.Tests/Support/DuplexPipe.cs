using System.IO.Pipelines;

namespace Lutra.Server.Tests.Support;

internal sealed record DuplexPipe(PipeReader Input, PipeWriter Output) : IDuplexPipe;
