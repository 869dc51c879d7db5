using System.Reflection;

namespace StreamHouse.Tests.Support;

/// <summary>Implements an interface with one function, which gets the method and the arguments of each call.</summary>
#pragma warning disable CA1852 // The generated class derives from it.
internal class Proxy : DispatchProxy
{
    private Func<MethodInfo, object?[], object?> _answer = null!;

    public static object Of(Type type, Func<MethodInfo, object?[], object?> answer)
    {
        var proxy = (Proxy)Create(type, typeof(Proxy));
        proxy._answer = answer;
        return proxy;
    }

    public static T Of<T>(Func<MethodInfo, object?[], object?> answer) => (T)Of(typeof(T), answer);

    /// <summary>Passes a call on to <paramref name="inner"/> if <paramref name="answer"/> returns null for the name of its method.</summary>
    public static T Over<T>(T inner, Func<string, object?[], object?> answer) =>
        Of<T>((method, args) => answer(method.Name, args) ?? method.Invoke(inner, BindingFlags.DoNotWrapExceptions, null, args, null));

    protected override object? Invoke(MethodInfo? targetMethod, object?[]? args) => _answer(targetMethod!, args!);
}
