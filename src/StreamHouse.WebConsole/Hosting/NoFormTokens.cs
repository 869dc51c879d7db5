using Microsoft.AspNetCore.Components.Forms;

namespace StreamHouse.WebConsole.Hosting;

/// <summary>Keeps Blazor from creating a token and a cookie against forged forms. The <see cref="Gate"/> checks the origin instead.</summary>
internal sealed class NoFormTokens : AntiforgeryStateProvider
{
    public override AntiforgeryRequestToken? GetAntiforgeryToken() => null;
}
