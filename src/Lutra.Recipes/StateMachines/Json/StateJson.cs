using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Lutra.Recipes.Json;
using Lutra.Recipes.StateMachines.Log;

namespace Lutra.Recipes.StateMachines.Json;

/// <summary>A state machine's types, as the parts that replicate it need them.</summary>
internal abstract class StateJson
{
    /// <summary>The deepest nesting that JSON writers allow.</summary>
    public const int DepthMax = 1001;

    public static JsonSerializerOptions Reflected
    {
        [RequiresUnreferencedCode(JsonExtensions.NeedsReflection), RequiresDynamicCode(JsonExtensions.NeedsReflection)]
        get => field ??= new JsonSerializerOptions(JsonSerializerOptions.Default)
        {
            IncludeFields = true,
            NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
        };
    }

    public abstract EnumNumbers Enums { get; }

    public abstract object NewState();

    public abstract object Load(ReadOnlySpan<byte> image);

    /// <returns>Null if the state's own code, such as a getter, prevents it.</returns>
    public abstract StateSample? Sample(object state);

    /// <summary>Finds data that this code drops from an image that it has loaded, and that other code may have saved.</summary>
    /// <exception cref="StateMachineException">This code has renamed a property.</exception>
    public abstract UnknownProperty? FindDropped(ReadOnlySpan<byte> image);

    /// <summary>Deserializes a command and applies it.</summary>
    /// <exception cref="StateMachineException">This code cannot read it.</exception>
    public abstract CommandOutcome Apply(object state, ReadOnlySpan<byte> command, CommandContext context);

    public byte[] Save(object state)
    {
        List<ReadOnlyMemory<byte>> parts = [];
        Save(state, part => parts.Add(part.ToArray()));
        return StoredMachine.Join(parts);
    }

    /// <summary>The fingerprint of a state's image, without the memory for that image.</summary>
    public string FingerprintOf(object state)
    {
        var hasher = new JsonHasher();
        Save(state, part => hasher.Add(part.Span));
        return JsonFingerprint.Format(hasher.Finish());
    }

    /// <summary>What this code would save after loading an image.</summary>
    public byte[] Reload(ReadOnlySpan<byte> image) => Save(Load(image));

    /// <returns>A sample of the loaded copy.</returns>
    /// <exception cref="StateMachineException">A copy that is loaded from the image would differ from the saved one.</exception>
    public StateSample? Verify(byte[] image, string fingerprint)
    {
        var loaded = Load(image);
        return FingerprintOf(loaded) != fingerprint && JsonFingerprint.Difference(Save(loaded), image) is { } difference
            ? throw new StateMachineException($"JSON does not restore the state: {difference} after saving and loading it.")
            : Sample(loaded);
    }

    /// <summary>Writes the image in small parts. A single growing buffer would leave three times its size in the array pool.</summary>
    protected abstract void Save(object state, Action<ReadOnlyMemory<byte>> write);

    protected sealed class PartStream(Action<ReadOnlyMemory<byte>> write) : MemoryStream
    {
        // In a derived class, the overload for spans calls this one.
        public override void Write(byte[] buffer, int offset, int count) => write(buffer.AsMemory(offset, count));
    }
}

internal sealed class StateJson<TState, TCommand, TResult> : StateJson
    where TState : class, IStateMachine<TCommand, TResult>, new()
{
    private readonly JsonTypeInfo<TState> stateType;
    private readonly JsonTypeInfo<TCommand> commandType;
    private readonly KnownProperties stateProperties;
    private readonly KnownProperties commandProperties;

    /// <exception cref="StateMachineException">JSON would lose a part of the types.</exception>
    public StateJson(JsonSerializerOptions options)
    {
        var resolver = options.TypeInfoResolver?.WithAddedModifier(JsonMembers.RefuseDerived);
        options = new JsonSerializerOptions(options) { TypeInfoResolver = resolver };
        options.MakeReadOnly();
        (stateType, commandType) = (ContractOf<TState>(options), ContractOf<TCommand>(options));
        var initial = new TState();
        Refuse(StateShape.LossesOf(initial, options).Concat(StateShape.LossesOf(commandType)));
        (stateProperties, commandProperties) = (new(stateType), new(commandType));
        Refuse(StateShape.LostComparers(stateType, initial, Load(Save(initial))));
    }

    public override EnumNumbers Enums => field ??= new(stateType, commandType);

    public override object NewState() => new TState();

    public override object Load(ReadOnlySpan<byte> image) => Read(image, stateType, "Deploy code that can read the stored state.")!;

    public override StateSample? Sample(object state)
    {
        try
        {
            return new(state, stateType);
        }
        catch (Exception)
        {
            // It serves only for warnings, and must not prevent a snapshot.
            return null;
        }
    }

    public override UnknownProperty? FindDropped(ReadOnlySpan<byte> image) =>
        RefuseRename(stateProperties.FindUnknown(image), "The stored state");

    /// <summary>Serializes a command, and makes sure that it can be read, because one that cannot would stop all copies.</summary>
    public byte[] Encode(TCommand command)
    {
        const string Remedy = "Give the commands a base type that names each of them with [JsonDerivedType(typeof(...), \"name\")].";
        ArgumentNullException.ThrowIfNull(command);
        var encoded = Write(command, commandType);
        return Read(encoded, commandType, Remedy) is JsonElement && command is not JsonElement
            ? throw new StateMachineException($"JSON does not restore a command of the type object. {Remedy}")
            : encoded;
    }

    public override CommandOutcome Apply(object state, ReadOnlySpan<byte> command, CommandContext context)
    {
        var read = Read(command, commandType, "Other code has submitted it: deploy that code here too.");
        var ignored = RefuseRename(commandProperties.FindUnknown(command), "A command in the log");
        try
        {
            return new CommandOutcome(((TState)state).Apply(read, context), null, ignored);
        }
        catch (Exception thrown) when (thrown is not (OutOfMemoryException or InsufficientExecutionStackException))
        {
            return new CommandOutcome(null, thrown, ignored);
        }
    }

    protected override void Save(object state, Action<ReadOnlyMemory<byte>> write)
    {
        using var parts = new PartStream(write);
        try
        {
            JsonSerializer.Serialize(parts, (TState)state, stateType);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw Unwritable<TState>(failure);
        }
    }

    private static void Refuse(IEnumerable<string> losses)
    {
        if (losses.FirstOrDefault() is { } loss)
            throw new StateMachineException(loss);
    }

    private static StateMachineException Unwritable<T>(Exception cause) =>
        new($"A {typeof(T).Name} cannot be written as JSON: {cause.Message}", cause);

    private static UnknownProperty? RefuseRename(UnknownProperty? unknown, string where) => unknown is (var type, var stored, { } known)
        ? throw new StateMachineException(
            $"{where} has the property '{stored}' where this code has '{known}' in {type}, so its data would be lost. To rename it, "
            + $"add [JsonPropertyName(\"{stored}\")], or in a positional record [property: JsonPropertyName(\"{stored}\")]. "
            + "To replace it, or if both names are already in use, keep both properties until you have enabled a new version.")
        : unknown;

    private static JsonTypeInfo<T> ContractOf<T>(JsonSerializerOptions options)
    {
        if (!options.TryGetTypeInfo(typeof(T), out var contract))
            throw new StateMachineException($"The JsonSerializerContext lacks [JsonSerializable(typeof({typeof(T).Name}))].");
        return (JsonTypeInfo<T>)contract;
    }

    private static byte[] Write<T>(T value, JsonTypeInfo<T> type)
    {
        try
        {
            return JsonSerializer.SerializeToUtf8Bytes(value, type);
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw Unwritable<T>(failure);
        }
    }

    private static T Read<T>(ReadOnlySpan<byte> json, JsonTypeInfo<T> type, string remedy)
    {
        try
        {
            return JsonSerializer.Deserialize(json, type) ?? throw new JsonException("It is null.");
        }
        catch (Exception failure) when (failure is not OutOfMemoryException)
        {
            throw new StateMachineException($"A {typeof(T).Name} cannot be read from JSON: {failure.Message} {remedy}", failure);
        }
    }
}

/// <summary>What a command returned or threw.</summary>
/// <param name="Ignored">Data of the command that this code does not know.</param>
internal readonly record struct CommandOutcome(object? Result, Exception? Thrown, UnknownProperty? Ignored = null);
