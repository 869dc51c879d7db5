using System.Reflection;
using System.Runtime.CompilerServices;
using Google.Protobuf;
using StreamHouse.Contracts.Topics;
using StreamHouse.Services.Messages;

namespace StreamHouse.Tests.Server;

public sealed class AnswerMessageTests
{
    private readonly NullabilityInfoContext _nulls = new();

    /// <summary>Protobuf's setters throw on null, and their types do not say so.</summary>
    [Fact]
    public void Every_answer_becomes_its_message_while_all_optional_fields_are_null()
    {
        MethodInfo[] conversions = Array.FindAll(typeof(AnswerMessages).GetMethods(), m => m.ReturnType.IsAssignableTo(typeof(IMessage)));

        conversions.Length.ShouldBeGreaterThan(30);
        foreach (MethodInfo conversion in conversions)
        {
            Type answer = conversion.GetParameters()[0].ParameterType;
            Should.NotThrow(() => conversion.Invoke(null, [Create(answer)]), answer.Name).ShouldNotBeNull();
        }
    }

    private object? Create(Type type)
    {
        if (type.IsGenericType && type.GetGenericTypeDefinition() == typeof(IReadOnlyList<>))
        {
            var list = Array.CreateInstance(type.GenericTypeArguments[0], 1);
            list.SetValue(Create(type.GenericTypeArguments[0]), 0);
            return list;
        }
        return type switch
        {
            { IsEnum: true } => Enum.GetValues(type).GetValue(0),
            _ when type == typeof(string) => "a",
            _ when type == typeof(DateTime) => DateTime.UnixEpoch,
            _ when type == typeof(TopicConfig) => TopicConfig.Default,
            { Namespace: "System" } => Activator.CreateInstance(type),
            _ => Construct(type.GetConstructors().MaxBy(constructor => constructor.GetParameters().Length)!),
        };
    }

    private object Construct(ConstructorInfo constructor)
    {
        object answer = constructor.Invoke(
            [.. constructor.GetParameters().Select(p => _nulls.Create(p).WriteState == NullabilityState.Nullable ? null : Create(p.ParameterType))]);
        foreach (PropertyInfo property in answer.GetType().GetProperties().Where(p => p.IsDefined(typeof(RequiredMemberAttribute))))
        {
            property.SetValue(answer, _nulls.Create(property).WriteState == NullabilityState.Nullable ? null : Create(property.PropertyType));
        }
        return answer;
    }
}
