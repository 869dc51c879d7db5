namespace StreamHouse.Services.Health;

/// <summary>Keeps a server from being ready while its ports are open, but a step of its start is not done.</summary>
/// <param name="Reason">What the server is doing, as a sentence.</param>
/// <param name="Released">Completes when the step no longer holds the server back.</param>
internal sealed record StartHold(string Reason, Task Released);
