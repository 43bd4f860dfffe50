using Lutra.Settings.Documents;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Values = System.Collections.Generic.Dictionary<string, string?>;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>
/// Tries settings on all options that a host binds to its configuration. Settings are refused only if some options get less far with them
/// than with the settings before: through their steps of binding, then through validation. So options that cannot be created outside a
/// request stop nothing. Only the thread of the trial sees the settings, so the application never reads refused ones.
/// </summary>
internal sealed class OptionsTrial(IServiceProvider services, IEnumerable<ServiceDescriptor> registered)
{
    private const int FaultsMax = 5;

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
    /// <param name="before">The earlier settings. The options must get as far as with each of them.</param>
    /// <param name="isRunning">Whether the application may have read options already.</param>
    public string? FaultOf(IConfigurationProvider provider, Values settings, Values[] before, bool isRunning)
    {
        var faults = (
            from probe in probes.Value
            from name in probe.NamesIn(services)
            let fault = FaultOf(new Subject(provider, probe, name, isRunning), settings, before)
            where fault is not null
            select fault).Take(FaultsMax).ToArray();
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

    private string? FaultOf(Subject subject, Values settings, Values[] before)
    {
        // This comes first, so that a singleton which the options need is not created from a candidate, and does not keep it.
        Try(subject, settings: null);
        var outcome = Try(subject, settings);
        if (outcome.Failure is null || Array.Find(before, GetsFurther) is not { } better)
            return null;

        // The messages of binders and validators may quote a secret.
        var setting = SettingNames.Quote(CauseOf(subject, better, settings, outcome.Failure));
        var options = subject.Name.Length > 0 ? $"{subject.Probe.TypeName} '{subject.Name}'" : subject.Probe.TypeName;
        return outcome.Failure is OptionsValidationException
            ? $"The setting {setting} fails the validation of {options}."
            : $"The setting {setting} cannot be bound to {options}.";

        bool GetsFurther(Values earlier) => Changes(earlier, settings).Length > 0 && Try(subject, earlier).Progress > outcome.Progress;
    }

    private static string[] Changes(Values before, Values after) => [.. after.Keys.Union(before.Keys, StringComparer.OrdinalIgnoreCase)
        .Where(name => before.GetValueOrDefault(name) != after.GetValueOrDefault(name))];

    /// <summary>Bisects the changes for one with which the failure appears.</summary>
    private string CauseOf(Subject subject, Values good, Values bad, Exception failure)
    {
        var changed = Changes(good, bad);

        // The failure does not appear with the first "innocent" changes, and does with the first "guilty" ones.
        var (innocent, guilty) = (0, changed.Length);
        while (guilty - innocent > 1)
        {
            var middle = (innocent + guilty) / 2;
            var mixed = new Values(good, StringComparer.OrdinalIgnoreCase);
            foreach (var name in changed[..middle])
            {
                mixed.Remove(name);
                if (bad.TryGetValue(name, out var value))
                    mixed[name] = value;
            }

            (innocent, guilty) = Try(subject, mixed).Failure?.Message == failure.Message ? (innocent, middle) : (middle, guilty);
        }

        return changed[innocent];
    }

    /// <param name="settings">Null: the published ones.</param>
    private Outcome Try(Subject subject, Values? settings)
    {
        var steps = 0;
        var scope = services.CreateAsyncScope();
        try
        {
            shown = settings is null ? null : new Candidate(subject.Provider, settings);
            subject.Probe.Create(new(scope.ServiceProvider, described.Value, isRunning: false), subject.Name, () => steps++);
            if (subject.IsRunning)
                subject.Probe.Create(new(scope.ServiceProvider, described.Value, isRunning: true), subject.Name, () => steps++);
            return new(int.MaxValue, Failure: null);
        }
        catch (Exception failure) when (failure is not ObjectDisposedException)
        {
            return new(failure is OptionsValidationException ? steps + 1 : steps, failure);
        }
        finally
        {
            shown = null;
            scope.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
    }

    /// <summary>The options of one type and name, and the provider whose settings are tried on them.</summary>
    /// <param name="IsRunning">Whether the application may have read options already.</param>
    private sealed record Subject(IConfigurationProvider Provider, OptionsProbe Probe, string Name, bool IsRunning);

    /// <param name="Progress">Greater for options that got further.</param>
    private readonly record struct Outcome(int Progress, Exception? Failure);

    private sealed class Candidate : ConfigurationProvider
    {
        public Candidate(IConfigurationProvider owner, Values data) => (Owner, Data) = (owner, data);

        public IConfigurationProvider Owner { get; }
    }
}
