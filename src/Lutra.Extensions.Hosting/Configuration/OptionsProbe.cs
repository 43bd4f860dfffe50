using System.Diagnostics.CodeAnalysis;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Lutra.Extensions.Hosting.Configuration;

/// <summary>Creates and validates the options of one type from the configuration, without touching those that the host has cached.</summary>
internal abstract class OptionsProbe
{
    public abstract string TypeName { get; }

    [DynamicDependency(DynamicallyAccessedMemberTypes.PublicConstructors, typeof(Typed<>))]
    [UnconditionalSuppressMessage("AOT", "IL3050", Justification = "Options are classes, which share their native code.")]
    [UnconditionalSuppressMessage("Trimming", "IL2055", Justification = "The application's use of the options keeps their constructor.")]
    [UnconditionalSuppressMessage("Trimming", "IL2071", Justification = "The same.")]
    public static OptionsProbe Of(Type options) => (OptionsProbe)Activator.CreateInstance(typeof(Typed<>).MakeGenericType(options))!;

    /// <summary>The names under which the options are bound to the configuration, or else the default name.</summary>
    public abstract IEnumerable<string> NamesIn(IServiceProvider scope);

    /// <summary>Throws if the options refuse the configuration.</summary>
    /// <param name="stepped">Called after each step that configures the options.</param>
    /// <param name="usesServices">If not, it ends before the first step that takes a service, and skips the validators that do.</param>
    public abstract object Create(TrialServices services, string name, Action? stepped = null, bool usesServices = true);

    /// <summary>An object that serves as each of the interfaces through which a service takes these options.</summary>
    /// <param name="kind">The generic definition of the interface that is asked for.</param>
    public abstract object AccessorFor(TrialServices services, Type kind);

    private sealed class Typed<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T> : OptionsProbe
        where T : class
    {
        public override string TypeName => typeof(T).Name;

        public override IEnumerable<string> NamesIn(IServiceProvider scope) =>
            scope.GetServices<IOptionsChangeTokenSource<T>>().Select(source => source.Name ?? "").Distinct().DefaultIfEmpty("");

        public override T Create(TrialServices services, string name, Action? stepped = null, bool usesServices = true)
        {
            var factory = services.Scope.GetRequiredService<IOptionsFactory<T>>();
            if (factory.GetType() == typeof(OptionsFactory<T>))
            {
                var (steps, postSteps) = (services.All<IConfigureOptions<T>>(), services.All<IPostConfigureOptions<T>>());
                var validators = services.All<IValidateOptions<T>>()
                    .Where(each => steps.All(MayRun) && postSteps.All(MayRun) && MayRun(each));
                var afterStep = new ConfigureNamedOptions<T>(name, _ => stepped?.Invoke());
                var afterPostStep = new PostConfigureOptions<T>(name, _ => stepped?.Invoke());
                factory = new OptionsFactory<T>(
                    steps.TakeWhile(MayRun).SelectMany(step => new[] { step, afterStep }),
                    postSteps.TakeWhile(step => steps.All(MayRun) && MayRun(step)).SelectMany(step => new[] { step, afterPostStep }),
                    validators.Select(each => each is IAsyncValidateOptions<T> slow ? new AwaitedValidator<T>(slow) : each));
            }

            return factory.Create(name);

            bool MayRun(object step) => usesServices || !TrialServices.TakesServices(step);
        }

        public override object AccessorFor(TrialServices services, Type kind)
        {
            var scope = services.Scope;
            if (!services.IsRunning || kind == typeof(IOptionsSnapshot<>))
                return new Accessor<T>(name => Create(services, name));
            return new Accessor<T>(name => OptionsTrial.Outside(() => kind == typeof(IOptions<>)
                ? scope.GetRequiredService<IOptions<T>>().Value
                : scope.GetRequiredService<IOptionsMonitor<T>>().Get(name)));
        }
    }

    private sealed class Accessor<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicParameterlessConstructor)] T>(
        Func<string, T> create) : IOptionsSnapshot<T>, IOptionsMonitor<T>
        where T : class
    {
        // It also turns options that depend on themselves into an exception.
        private readonly OptionsCache<T> cache = new();

        public T Value => Get(name: null);

        public T CurrentValue => Value;

        public T Get(string? name) => cache.GetOrAdd(name, () => create(name ?? ""));

        public IDisposable? OnChange(Action<T, string?> listener) => null;
    }
}
