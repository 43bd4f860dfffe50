using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;

namespace Lutra.Fuzz.Targets;

/// <summary>Runs the callbacks for the end of a request, as a web server does. <see cref="DefaultHttpContext"/> discards them.</summary>
internal sealed class CompletingResponse : HttpResponseFeature
{
    private readonly Stack<Func<Task>> callbacks = [];

    public static void Complete(HttpContext http)
    {
        var response = (CompletingResponse)http.Features.GetRequiredFeature<IHttpResponseFeature>();
        while (response.callbacks.TryPop(out var callback))
            callback().GetAwaiter().GetResult();
    }

    public override void OnCompleted(Func<object, Task> callback, object state) => callbacks.Push(() => callback(state));
}
