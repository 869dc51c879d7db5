namespace StreamHouse.Simulation.Kernel;

/// <summary>
/// Work of the simulation ran on another thread, because something awaited a task that docs/internals/simulation.md does not allow.
/// </summary>
public sealed class SimulationEscapeException(string message) : Exception(message);
