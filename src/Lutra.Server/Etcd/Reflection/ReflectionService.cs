using Google.Protobuf;
using Google.Protobuf.Reflection;
using Lutra.Protocol.Etcd;
using Lutra.Server.Calls.Auth;
using Lutra.Server.Etcd.Grpc;
using V3 = Lutra.Protocol.Etcd;

namespace Lutra.Server.Etcd.Reflection;

/// <summary><c>grpc.reflection.v1</c> and v1alpha, which have the same messages.</summary>
internal static class ReflectionService
{
    private const string Method = "ServerReflectionInfo";
    private static readonly string[] Names = ["grpc.reflection.v1.ServerReflection", "grpc.reflection.v1alpha.ServerReflection"];

    private static readonly FileDescriptor[] Files =
    [
        AsAlpha(V3.ReflectionReflection.Descriptor),
        V3.RpcReflection.Descriptor, V3.V3LockReflection.Descriptor, V3.V3ElectionReflection.Descriptor, V3.HealthReflection.Descriptor,
        V3.ReflectionReflection.Descriptor, V3.KvReflection.Descriptor, V3.AuthReflection.Descriptor,
    ];

    public static IEnumerable<EtcdMethod> Methods =>
        Names.Select(name => new StreamingMethod($"/{name}/{Method}", AnswerAsync) { Access = RequiredAccess.None, RequiresCluster = false });

    /// <summary>The first version of the service has the same file under another package and name.</summary>
    private static FileDescriptor AsAlpha(FileDescriptor file)
    {
        var alpha = file.ToProto();
        alpha.Name = "lutra/reflection_v1alpha.proto";
        alpha.Package = "grpc.reflection.v1alpha";
        foreach (var field in alpha.MessageType.SelectMany(message => message.Field).Where(field => field.HasTypeName))
            field.TypeName = field.TypeName.Replace(".grpc.reflection.v1.", ".grpc.reflection.v1alpha.", StringComparison.Ordinal);
        foreach (var method in alpha.Service.SelectMany(service => service.Method))
        {
            method.InputType = method.InputType.Replace(".grpc.reflection.v1.", ".grpc.reflection.v1alpha.", StringComparison.Ordinal);
            method.OutputType = method.OutputType.Replace(".grpc.reflection.v1.", ".grpc.reflection.v1alpha.", StringComparison.Ordinal);
        }

        return FileDescriptor.BuildFromByteStrings([alpha.ToByteString()])[0];
    }

    private static async Task AnswerAsync(EtcdCall call, MessageReader requests)
    {
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(call.Cancellation, call.Api.Stopping);
        while (await requests.ReadAsync(stop.Token))
        {
            var request = ProtoMethod.Parse(V3.ServerReflectionRequest.Parser, requests.Message);
            var reply = Answer(call.Api, request);
            (reply.ValidHost, reply.OriginalRequest) = (request.Host, request);
            await call.SendAsync(reply);
            if (!await call.Reply.FlushAsync(stop.Token))
                return;
        }
    }

    private static V3.ServerReflectionResponse Answer(EtcdApi api, V3.ServerReflectionRequest request) => request.MessageRequestCase switch
    {
        V3.ServerReflectionRequest.MessageRequestOneofCase.ListServices => new() { ListServicesResponse = List(api) },
        V3.ServerReflectionRequest.MessageRequestOneofCase.FileByFilename =>
            Describe(Files.FirstOrDefault(file => file.Name == request.FileByFilename), request.FileByFilename),
        V3.ServerReflectionRequest.MessageRequestOneofCase.FileContainingSymbol =>
            Describe(Files.FirstOrDefault(file => Holds(file, request.FileContainingSymbol)), request.FileContainingSymbol),
        V3.ServerReflectionRequest.MessageRequestOneofCase.AllExtensionNumbersOfType when Files.Any(file => Holds(file, request.AllExtensionNumbersOfType)) =>
            new() { AllExtensionNumbersResponse = new() { BaseTypeName = request.AllExtensionNumbersOfType } },
        V3.ServerReflectionRequest.MessageRequestOneofCase.AllExtensionNumbersOfType => NotFound(request.AllExtensionNumbersOfType),
        V3.ServerReflectionRequest.MessageRequestOneofCase.FileContainingExtension => NotFound(request.FileContainingExtension.ContainingType),
        _ => throw new GrpcException(GrpcStatusCode.InvalidArgument, "unknown reflection request"),
    };

    private static V3.ListServiceResponse List(EtcdApi api) =>
        new() { Service = { api.Services.Order(StringComparer.Ordinal).Select(name => new V3.ServiceResponse { Name = name }) } };

    // The file and its imports.
    private static V3.ServerReflectionResponse Describe(FileDescriptor? file, string name)
    {
        if (file is null)
            return NotFound(name);
        var found = new V3.FileDescriptorResponse { FileDescriptorProto = { file.SerializedData } };
        found.FileDescriptorProto.AddRange(file.Dependencies.Select(dependency => dependency.SerializedData));
        return new() { FileDescriptorResponse = found };
    }

    private static bool Holds(FileDescriptor file, string symbol) =>
        file.Services.Any(service => service.FullName == symbol || service.Methods.Any(method => method.FullName == symbol))
        || file.MessageTypes.Any(message => Holds(message, symbol))
        || file.EnumTypes.Any(one => one.FullName == symbol);

    private static bool Holds(MessageDescriptor message, string symbol) =>
        message.FullName == symbol || message.NestedTypes.Any(nested => Holds(nested, symbol)) || message.EnumTypes.Any(one => one.FullName == symbol)
        || message.Fields.InDeclarationOrder().Any(field => field.FullName == symbol);

    private static V3.ServerReflectionResponse NotFound(string name) =>
        new() { ErrorResponse = new() { ErrorCode = (int)GrpcStatusCode.NotFound, ErrorMessage = $"not found: {name}" } };
}
