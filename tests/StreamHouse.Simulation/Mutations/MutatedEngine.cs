using System.Reflection;
using System.Runtime.Loader;
using StreamHouse.Broker;
using StreamHouse.Simulation.Mutations.Patching;
using Xunit.v3;

namespace StreamHouse.Simulation.Mutations;

/// <summary>
/// A second copy of the engine, in which any one <see cref="EngineBreak"/> can be switched on. It is compiled once from patched sources, and loaded
/// with a second copy of this program. So the product has no switches, and all other runs use the engine that ships.
/// </summary>
internal static class MutatedEngine
{
    private static readonly Lazy<Assembly> Program = new(Load);

    // Null in the first copy of this program, which has the shipped engine.
    private static readonly Type? Switches = typeof(LocalBroker).Assembly.GetType("Mutant");

    /// <summary>Whether the caller runs in the second copy.</summary>
    public static bool IsCurrent => Switches is not null;

    /// <summary>How many invariants the mutated engine has checked on this thread.</summary>
    public static long Checks => (long)Switch("Checks").GetValue(null)!;

    /// <summary>Calls a static method in the second copy. Its signature must have no types of the engine or of this program.</summary>
    public static T Call<T>(Delegate method, params object?[] arguments) =>
        (T)CopyOf(method.Method).Invoke(null, BindingFlags.DoNotWrapExceptions, null, arguments, null)!;

    /// <summary>Runs the current test in the second copy, with the same arguments.</summary>
    /// <returns>False if the caller runs there already, and must do the test itself.</returns>
    public static bool TryRunTest()
    {
        if (IsCurrent)
        {
            return false;
        }
        IXunitTest test = (IXunitTest)TestContext.Current.Test!;
        MethodBase method = CopyOf(test.TestMethod.Method);
        method.Invoke(Activator.CreateInstance(method.DeclaringType!), BindingFlags.DoNotWrapExceptions, null, test.TestMethodArguments, null);
        return true;
    }

    /// <summary>Switches a break on for the runs of this thread, and all others off.</summary>
    /// <param name="what">The break.</param>
    /// <param name="checksInvariants">Whether the engine checks its invariants during a break. Without them, the simulation must catch it.</param>
    /// <exception cref="InvalidOperationException">The caller has the shipped engine, which has no breaks.</exception>
    public static void Activate(EngineBreak what, bool checksInvariants = false)
    {
        if (IsCurrent || what != EngineBreak.None)
        {
            Switch("Break").SetValue(null, (int)what);
            Switch("SkipsInvariants").SetValue(null, what != EngineBreak.None && !checksInvariants);
        }
    }

    private static FieldInfo Switch(string name) =>
        Switches?.GetField(name) ?? throw new InvalidOperationException("The shipped engine has no breaks. Run this through MutatedEngine.");

    private static MethodBase CopyOf(MethodInfo method) => Program.Value.ManifestModule.ResolveMethod(method.MetadataToken)!;

    // All assemblies without breaks are shared.
    private static Assembly Load()
    {
        AssemblyLoadContext context = new(nameof(MutatedEngine));
        foreach (byte[] compiled in EngineCompiler.Compile(Patch.All))
        {
            using MemoryStream image = new(compiled);
            context.LoadFromStream(image);
        }
        return context.LoadFromAssemblyPath(typeof(MutatedEngine).Assembly.Location);
    }
}
