using StreamHouse.Hosting;
using StreamHouse.Hosting.Settings;
using StreamHouse.Server.ConsoleHosting;
using StreamHouse.Server.Guides;

namespace StreamHouse.Server.CommandLine;

/// <summary>The features of the program: those of an embedded server, and the pages for people.</summary>
internal static class ProgramFeatures
{
    public static SettingCatalog Settings { get; } = new(StandardFeatures.Create().AddGuides().AddConsole());
}
