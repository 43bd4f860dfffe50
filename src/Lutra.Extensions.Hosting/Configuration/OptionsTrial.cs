using Lutra.Settings.Documents;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>
/// Tries settings on all options that a host binds to its configuration. Only the thread of the trial sees them, so the application never
/// reads settings that fail.
/// </summary>
internal sealed class OptionsTrial(IServiceProvider services, IEnumerable<ServiceDescriptor> registered)
{
    private const int NamesMax = 5;

    // Not an AsyncLocal, which would flow into the timers and tasks that a Configure delegate starts.
    [ThreadStatic]
    private static Candidate? shown;

    private readonly Lazy<OptionsProbe[]> probes = new(() => [.. DependentOptions(registered).Select(OptionsProbe.Of)]);

    private readonly Lazy<ILookup<Type, ServiceDescriptor>> described =
        new(() => registered.Where(each => !each.IsKeyedService).ToLookup(each => each.ServiceType));

    /// <summary>What a provider must show to this thread instead of its own data; null outside a trial.</summary>
    public static ConfigurationProvider? CandidateOf(IConfigurationProvider provider) => shown?.Owner == provider ? shown : null;

    /// <summary>Reads something that the host may keep, and that must therefore not see the settings on trial.</summary>
    public static T Outside<T>(Func<T> read)
    {
        (var candidate, shown) = (shown, null);
        try
        {
            return read();
        }
        finally
        {
            shown = candidate;
        }
    }

    /// <summary>Says which settings the options refuse, without their values; null if there are none.</summary>
    /// <param name="changed">The settings that are on trial. Options that read none of them, and fail already, do not count.</param>
    /// <param name="isRunning">Whether the application may have read options already.</param>
    public string? FaultOf(
        IConfigurationProvider provider, Dictionary<string, string?> data, IReadOnlyCollection<string> changed, bool isRunning)
    {
        // This comes first, so that a singleton which the options need is not created from the candidate, and does not keep it.
        var known = Run(candidate: null, isRunning).Select(failure => (failure.Options, failure.Cause.Message)).ToHashSet();
        var faults = (
            from failure in Run(new Candidate(provider, data), isRunning)
            let read = changed.Where(failure.Asked.Contains).ToArray()
            where read.Length > 0 || !known.Contains((failure.Options, failure.Cause.Message))
            select Describe(failure, read.Length > 0 ? read : [.. changed], data)).Take(NamesMax).ToArray();
        return faults.Length > 0 ? string.Join(' ', faults) : null;
    }

    /// <summary>The options that are bound to the configuration, and validated ones that are computed with services.</summary>
    private static IEnumerable<Type> DependentOptions(IEnumerable<ServiceDescriptor> all)
    {
        var withServices = all.Where(each => each.Lifetime == ServiceLifetime.Transient);
        var computed = Arguments(withServices, typeof(IConfigureOptions<>)).Union(Arguments(withServices, typeof(IPostConfigureOptions<>)));
        return Arguments(all, typeof(IOptionsChangeTokenSource<>)).Union(computed.Intersect(Arguments(all, typeof(IValidateOptions<>))));

        static IEnumerable<Type> Arguments(IEnumerable<ServiceDescriptor> services, Type generic) =>
            from service in services
            where service.ServiceType.IsConstructedGenericType && service.ServiceType.GetGenericTypeDefinition() == generic
            select service.ServiceType.GenericTypeArguments[0];
    }

    // The messages of binders and validators may quote a secret, so they serve only to choose among the settings.
    private static string Describe(Failure failure, string[] suspects, Dictionary<string, string?> data)
    {
        var message = failure.Cause.Message;
        var words = message.Split([.. message.Where(each => !char.IsLetterOrDigit(each) && each != '_').Distinct()]);
        Predicate<string>[] mentions =
        [
            name => message.Contains($"'{name}'", StringComparison.OrdinalIgnoreCase),
            name => message.Contains($"'{data.GetValueOrDefault(name)}'", StringComparison.OrdinalIgnoreCase),
            name => words.Contains(ConfigurationPath.GetSectionKey(name), StringComparer.OrdinalIgnoreCase),
        ];
        var names = mentions.Select(mention => Array.FindAll(suspects, mention)).FirstOrDefault(named => named.Length > 0, suspects);
        var list = string.Join(" or ", names.Take(NamesMax).Select(SettingNames.Quote)) + (names.Length > NamesMax ? " or another" : "");
        return failure.Cause is OptionsValidationException
            ? $"The setting {list} fails the validation of {failure.Options}."
            : $"The setting {list} cannot be bound to {failure.Options}.";
    }

    private List<Failure> Run(Candidate? candidate, bool isRunning)
    {
        List<Failure> failures = [];
        var scope = services.CreateAsyncScope();
        try
        {
            foreach (var (probe, name) in probes.Value.SelectMany(probe => probe.NamesIn(scope.ServiceProvider), ValueTuple.Create))
            {
                try
                {
                    (shown = candidate)?.Asked.Clear();
                    probe.Create(new(scope.ServiceProvider, described.Value, isRunning: false), name);
                    if (isRunning)
                        probe.Create(new(scope.ServiceProvider, described.Value, isRunning), name);
                }
                catch (Exception cause) when (cause is not ObjectDisposedException)
                {
                    var options = name.Length > 0 ? $"{probe.TypeName} '{name}'" : probe.TypeName;
                    failures.Add(new(options, cause, new(candidate?.Asked ?? [], StringComparer.OrdinalIgnoreCase)));
                }
                finally
                {
                    shown = null;
                }
            }
        }
        finally
        {
            scope.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }

        return failures;
    }

    /// <param name="Asked">The settings that the options looked for.</param>
    private sealed record Failure(string Options, Exception Cause, HashSet<string> Asked);

    private sealed class Candidate : ConfigurationProvider
    {
        public Candidate(IConfigurationProvider owner, Dictionary<string, string?> data) => (Owner, Data) = (owner, data);

        public IConfigurationProvider Owner { get; }

        public List<string> Asked { get; } = [];

        public override bool TryGet(string key, out string? value)
        {
            Asked.Add(key);
            return base.TryGet(key, out value);
        }
    }
}
