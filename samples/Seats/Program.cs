// A reservation service whose state is a C# class, replicated between the service's own processes. One is enough to try it:
//   dotnet run --project samples/Seats -- --urls http://localhost:5001 --environment Development
//   curl -X PUT localhost:5001/seats/ann
// docs/dotnet/embedding.md has the settings for three.
using Lutra;
using Seats;

var builder = WebApplication.CreateSlimBuilder(args);
builder.AddLutraNode();
builder.Services.AddStateMachine<Hall, HallCommand, int?>("seats/", HallJson.Default);
builder.Services.AddHealthChecks().AddLutra();

var app = builder.Build();
var hall = app.Services.GetRequiredService<Replicated<Hall, HallCommand, int?>>();
app.MapHealthChecks("/ready");
app.MapPut("/seats/{customer}", async (string customer) =>
    await hall.SubmitAsync(new Reserve(customer)) is { } seat ? Results.Text($"seat {seat}") : Results.Conflict());
app.MapDelete("/seats/{customer}", async (string customer) =>
    await hall.SubmitAsync(new Release(customer)) is null ? Results.NotFound() : Results.NoContent());
app.MapGet("/seats", async () => await hall.ReadAsync(state => $"{state.Taken.Count} taken, {state.Free.Count} free"));
app.Run();
