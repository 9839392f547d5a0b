using System.Reflection;
using BloomCoin.Abstractions;
using BloomCoin.Api;
using BloomCoin.Chain;
using BloomCoin.Client.Connection;
using BloomCoin.Client.Tests.Fakes;
using BloomCoin.Keys;
using BloomCoin.Wallet;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Orleans.Serialization;
using Orleans.Serialization.Serializers;
using static BloomCoin.Client.Tests.Values.FilledValues;

namespace BloomCoin.Client.Tests.Values;

/// <summary>What the client and the wallet return or throw leaves a grain of the application, which has configured nothing.</summary>
[Collection(TestSilo.Alone), Trait("Needs", "Time")]
public sealed class GrainCallTests : IAsyncLifetime
{
    private static readonly Type[] Libraries =
    [
        .. ((Type[])[typeof(IBloomClient), typeof(BloomWallet), typeof(IChainGrain), typeof(Payee), typeof(Hash256), typeof(ApiRecord)])
            .SelectMany(type => type.Assembly.ExportedTypes),
    ];

    private readonly FilledValues _values = new();
    private TestSilo _silo = null!;
    private IHost _caller = null!;

    private IEchoGrain Echo => _caller.Services.GetRequiredService<IGrainFactory>().GetGrain<IEchoGrain>(0);

    public async ValueTask InitializeAsync()
    {
        _silo = await TestSilo.Start(new FakeNode(LinkedBlocks.Build(1)));
        var builder = Host.CreateEmptyApplicationBuilder(new());
        builder.UseOrleansClient(orleans => orleans.UseLocalhostClustering(_silo.ClientPort, "bloomcoin", "bloomcoin"));
        _caller = builder.Build();
        await _caller.StartAsync();
    }

    public async ValueTask DisposeAsync()
    {
        await _caller.StopAsync();
        _caller.Dispose();
        await _silo.DisposeAsync();
    }

    [Fact]
    public async Task Every_result_and_each_of_its_parts_arrives_whole()
    {
        var results =
            from type in Public
            where type.Assembly != typeof(IChainGrain).Assembly
            from method in type.GetMethods()
            where method.ReturnType.Name is "Task`1" or "ValueTask`1" or "IAsyncEnumerable`1" && !method.ContainsGenericParameters
            select method.ReturnType;
        Type[] others = [typeof(WalletOrder), typeof(PaymentRequest), typeof(ReceiptProof), typeof(Block)];
        var types = new HashSet<Type>();
        foreach (var type in results.Concat(others).Concat(Libraries.Where(type => type.IsSubclassOf(typeof(ApiRecord))))) Add(type);

        Assert.Superset(new HashSet<Type> { typeof(Payout), typeof(Transaction), typeof(PaymentPosition), typeof(Receipt) }, types);
        await Assert.AllAsync(types, async type =>
        {
            var value = _values.Sample(type)!;
            Assert.Equal(Dump(value), Dump(await Echo.Return(value)));
        });

        void Add(Type outer)
        {
            // Orleans sends any enum, and a certificate is only a view of its block.
            var parts = OursIn(outer).SelectMany(KindsOf).Where(type => !type.IsEnum && type != typeof(Certificate));
            foreach (var type in parts.Where(types.Add))
            {
                foreach (var property in type.GetProperties(BindingFlags.Instance | BindingFlags.Public)) Add(property.PropertyType);
            }
        }
    }

    [Fact]
    public async Task Every_exception_arrives_with_all_its_fields_and_its_cause()
    {
        var types = Libraries.Where(type => type.IsSubclassOf(typeof(Exception))).ToHashSet();

        Assert.Superset(new HashSet<Type> { typeof(PaymentException), typeof(NodeUnreachableException), typeof(SignerException) }, types);
        await Assert.AllAsync(types, async type =>
        {
            var sent = Fill(type, Fill(typeof(NodeException), new TimeoutException("late")));
            Assert.Equal(Describe(sent), Describe(await Assert.ThrowsAsync(type, () => Echo.Throw(sent))));
        });
    }

    [Fact]
    public async Task A_cause_that_Orleans_cannot_send_leaves_its_message()
    {
        var sent = new PaymentException("unpaid", new ForeignException()) { Failure = PaymentFailure.NoAnswer };
        var arrived = await Assert.ThrowsAsync<PaymentException>(() => Echo.Throw(sent));
        Assert.Equal((PaymentFailure.NoAnswer, sent.InnerException!.Message), (arrived.Failure, arrived.InnerException!.Message));
    }

    [Fact]
    public async Task The_lists_of_the_client_and_an_absent_exception_arrive()
    {
        await using var connection = await _silo.Connect();
        var (silos, gateways) = (await connection.Node.Silos.List(), await connection.Node.Silos.ListGateways());
        foreach (var value in (object[])[silos, gateways, new PaymentException?[] { null }])
            Assert.Equal(Dump(value), Dump(await Echo.Return(value)));
    }

    [Fact]
    public void The_usual_remedy_of_Orleans_loses_nothing()
    {
        using var services = new ServiceCollection().AddSerializer()
            .Configure<ExceptionSerializationOptions>(options => options.SupportedNamespacePrefixes.Add("BloomCoin"))
            .BuildServiceProvider();
        var (serializer, sent) = (services.GetRequiredService<Serializer>(), Fill(typeof(PaymentException), new TimeoutException()));
        Assert.Equal(Describe(sent), Describe(serializer.Deserialize<Exception>(serializer.SerializeToArray(sent))));
    }

    [Fact]
    public void A_type_that_the_application_has_given_to_a_serializer_stays_with_it()
    {
        var own = new DelegateCodecSelector { CodecName = "json", IsSupportedTypeDelegate = type => type == typeof(Payout) };
        using var services = new ServiceCollection().AddSerializer().AddSingleton<ICodecSelector>(own).BuildServiceProvider();
        var serializer = services.GetRequiredService<Serializer>();
        Assert.Equal((false, true), (serializer.CanSerialize<Payout>(), serializer.CanSerialize<PayoutPart>()));
    }

    private static string Describe(Exception? failure) => failure is null ? ""
        : $"{(IsOurs(failure.GetType()) ? Dump(FieldsOf(failure.GetType()).Select(field => field.GetValue(failure))) : "")} "
            + $"{failure.GetType()} {failure.Message} {failure.Data["order"]} < {Describe(failure.InnerException)}";

    private static FieldInfo[] FieldsOf(Type type) =>
        type.GetFields(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.DeclaredOnly);

    private Exception Fill(Type type, Exception cause)
    {
        var failure = (Exception)Activator.CreateInstance(type, $"a {type.Name}", cause)!;
        foreach (var field in FieldsOf(type)) field.SetValue(failure, _values.Sample(field.FieldType));
        failure.Data["order"] = 7;
        return failure;
    }

    private sealed class ForeignException() : Exception("a library has failed");
}

public interface IEchoGrain : IGrainWithIntegerKey
{
    Task<object> Return(object value);

    Task Throw(Exception failure);
}

internal sealed class EchoGrain : Grain, IEchoGrain
{
    public Task<object> Return(object value) => Task.FromResult(value);

    public Task Throw(Exception failure) => throw failure;
}
