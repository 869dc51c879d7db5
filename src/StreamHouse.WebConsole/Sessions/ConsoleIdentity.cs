using System.Security.Claims;

namespace StreamHouse.WebConsole.Sessions;

/// <summary>Carries the user from the request that opens a WebSocket into the tab's circuit.</summary>
internal sealed class ConsoleIdentity(IConsoleUser user) : ClaimsIdentity
{
    public IConsoleUser User => user;
}
